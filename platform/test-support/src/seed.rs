//! The seed of all simulations and model tests.

/// `TEST_SEED`, or 1. Prints it, so that a failure can be repeated.
pub fn seed() -> u64 {
    let seed = std::env::var("TEST_SEED").map_or(1, |seed| {
        seed.parse()
            .unwrap_or_else(|_| panic!("TEST_SEED is {seed:?}; set it to a whole number"))
    });
    eprintln!("TEST_SEED={seed}");
    seed
}
