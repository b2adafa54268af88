//! The programs that `storefront` contains.

use std::{
    ffi::OsStr,
    process::{ExitCode, Termination},
};

use clap::{Command, CommandFactory};

pub(crate) struct Program {
    pub(crate) name: &'static str,
    pub(crate) main: fn() -> ExitCode,
    pub(crate) command: fn() -> Command,
}

pub(crate) static ALL: [Program; 12] = [
    Program {
        name: "chaos",
        main: chaos::program::main,
        command: chaos::program::command,
    },
    Program {
        name: "inventoryctl",
        main: inventoryctl::program::main,
        command: inventoryctl::program::command,
    },
    Program {
        name: "accounts",
        main: || accounts::program::main().report(),
        command: accounts::Config::command,
    },
    Program {
        name: "admin",
        main: || admin::program::main().report(),
        command: admin::Config::command,
    },
    Program {
        name: "catalog",
        main: || catalog::program::main().report(),
        command: catalog::Config::command,
    },
    Program {
        name: "inventory-raft",
        main: || inventory_raft::program::main().report(),
        command: inventory_raft::Config::command,
    },
    Program {
        name: "notifications",
        main: || notifications::program::main().report(),
        command: notifications::Config::command,
    },
    Program {
        name: "orders",
        main: || orders::program::main().report(),
        command: orders::Config::command,
    },
    Program {
        name: "storefront-edge",
        main: || storefront_edge::program::main().report(),
        command: storefront_edge::Config::command,
    },
    Program {
        name: "mailbox",
        main: || mailbox::program::main().report(),
        command: mailbox::Config::command,
    },
    Program {
        name: "fault-proxy",
        main: || fault_proxy::program::main().report(),
        command: fault_proxy::Args::command,
    },
    Program {
        name: "check-ready",
        main: storefront_service::check_ready::main,
        command: || {
            Command::new("check-ready").about(
                "Exit with 0 if the service is ready whose admin port the variable ADMIN names",
            )
        },
    },
];

pub(crate) fn named(name: &OsStr) -> Option<&'static Program> {
    ALL.iter().find(|program| name == program.name)
}
