//! `mailbox`: receives the shop's e-mails and SMS on the local machine.

fn main() -> anyhow::Result<()> {
    mailbox::program::main()
}
