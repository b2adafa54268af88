//! `notifications`: sends the shop's e-mails and SMS.

fn main() -> anyhow::Result<()> {
    notifications::program::main()
}
