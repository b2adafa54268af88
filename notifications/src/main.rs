//! `notifications`: sends the shop's e-mails and SMS.

fn main() -> anyhow::Result<std::process::ExitCode> {
    notifications::program::main()
}
