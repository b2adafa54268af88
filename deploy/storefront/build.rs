//! Compiles the library that gives a process a faulty disk. `cargo install` installs no libraries,
//! so the program has to contain it.

use std::{env, error::Error, path::Path, process::Command};

const SOURCE: &str = "../../chaos/disk-faults/preload/src";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SOURCE}");
    let mut rustc = Command::new(env::var("RUSTC")?);
    rustc
        .args(["--crate-type=cdylib", "--edition=2024", "-O"])
        .args(["-Cstrip=symbols", "--target", &env::var("TARGET")?])
        .arg(Path::new(SOURCE).join("lib.rs"))
        .arg("-o")
        .arg(Path::new(&env::var("OUT_DIR")?).join("disk-faults.so"));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={linker}"));
    }
    if !rustc.status()?.success() {
        return Err(format!("cannot compile {SOURCE}").into());
    }
    Ok(())
}
