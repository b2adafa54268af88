//! `admin`: the dashboard, and the entrance to the admin APIs of all services.

fn main() -> anyhow::Result<()> {
    admin::program::main()
}
