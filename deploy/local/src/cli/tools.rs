//! Runs an operator's command, such as `orders outbox list`, for the local shop.
//!
//! A flag counts most, then `--name`, then a variable, then the default shop. A command that names a
//! database, or an inventory that is not local, gets nothing, so that it never mixes two shops.

use std::{env, ffi::OsString, os::unix::process::CommandExt, process::Command};

use anyhow::Context;
use deploy_api::{installation::installed, shops};

use crate::{
    cli::local_shop::{self, LocalShop},
    config::settings::variables::Variables,
    launcher::{build::Programs, own_program::own_program},
};

/// The programs with commands that act on a shop.
pub const TOOLS: [&str; 5] = [
    "accounts",
    "catalog",
    "inventoryctl",
    "notifications",
    "orders",
];

const HELP: [&str; 4] = ["--help", "-h", "--version", "-V"];

/// The subcommands that need no shop, or start a part of one.
const WITHOUT_SHOP: [&[&str]; 10] = [
    &["help"],
    &["serve"],
    &["payment-sandbox"],
    &["payment-check"],
    &["generate"],
    &["evaluate-recommendations"],
    &["create-key"],
    &["force-new-cluster"],
    &["snapshot", "inspect"],
    &["snapshot", "restore"],
];

/// Options that only make sense together. If the caller gives one, the shop gives none.
struct Group {
    flags: &'static [&'static str],
    variables: &'static [&'static str],
}

const DATABASE: Group = Group {
    flags: &["--database-url"],
    variables: &["DATABASE_URL"],
};

const ENDPOINTS: Group = Group {
    flags: &["--endpoints"],
    variables: &["INVENTORY_ENDPOINTS"],
};

const INVENTORY: Group = Group {
    flags: &["--inventory"],
    variables: &["INVENTORY"],
};

const TLS: Group = Group {
    flags: &[
        "--plaintext",
        "--tls-ca",
        "--tls-cert",
        "--tls-key",
        "--inventory-plaintext",
        "--inventory-tls-ca",
        "--inventory-tls-cert",
        "--inventory-tls-key",
    ],
    variables: &[
        "INVENTORY_PLAINTEXT",
        "INVENTORY_TLS_CA",
        "INVENTORY_TLS_CERT",
        "INVENTORY_TLS_KEY",
    ],
};

const PAYMENTS: Group = Group {
    flags: &["--payments", "--payment-url", "--payment-key-file"],
    variables: &["PAYMENTS", "PAYMENT_URL", "PAYMENT_KEY_FILE"],
};

/// With these, `chaos` does not mean a local shop.
const SITE: Group = Group {
    flags: &["--site", "--topology"],
    variables: &[],
};

const GROUPS: [Group; 8] = [
    DATABASE,
    ENDPOINTS,
    INVENTORY,
    TLS,
    PAYMENTS,
    Group {
        flags: &["--shop-url"],
        variables: &["SHOP_URL"],
    },
    Group {
        flags: &["--shop-secret"],
        variables: &["SHOP_SECRET"],
    },
    Group {
        flags: &["--admin-url"],
        variables: &["ADMIN_URL"],
    },
];

impl Group {
    fn variable(&self) -> Option<String> {
        let mut values = self.variables.iter().filter_map(|name| env::var(name).ok());
        values.find(|value| !value.is_empty())
    }
}

/// A command line of a tool.
struct Call<'a> {
    tool: &'a str,
    /// Without the shop's `--name`, which the tools do not know.
    arguments: Vec<OsString>,
    name: Option<String>,
}

impl<'a> Call<'a> {
    fn new(tool: &'a str, arguments: Vec<OsString>) -> Self {
        Self {
            tool,
            arguments,
            name: None,
        }
    }

    fn has(&self, word: &str) -> bool {
        self.arguments.iter().any(|given| given == word)
    }

    fn begins_with(&self, words: &[&str]) -> bool {
        let first = self.arguments.get(..words.len());
        first.is_some_and(|first| first == words)
    }

    /// Each position of a flag, with its value if it takes one.
    fn flags(&self, flag: &str) -> Vec<(usize, String)> {
        let at_position = |(at, word): (usize, &OsString)| {
            let next = self.arguments.get(at + 1).and_then(|next| next.to_str());
            let value = match word.to_str()?.strip_prefix(flag)? {
                "" => next.unwrap_or(""),
                rest => rest.strip_prefix('=')?,
            };
            Some((at, value.to_owned()))
        };
        let words = self.arguments.iter().enumerate();
        words.filter_map(at_position).collect()
    }

    fn given(&self, group: &Group) -> Option<String> {
        let flag = group.flags.iter().find_map(|flag| self.flags(flag).pop());
        let variable = || group.variable().filter(|_| self.name.is_none());
        flag.map(|(_, value)| value).or_else(variable)
    }

    /// `create-owner` has a `--name` for the owner, which means nothing with `--again`.
    fn names_owner(&self, name: &str) -> bool {
        let is_shop =
            || name == shops::DEFAULT || shops::all().iter().any(|(shop, _)| shop == name);
        self.has("create-owner")
            && (self.given(&DATABASE).is_some() || !self.has("--again") && !is_shop())
    }

    fn take_name(&mut self) {
        let mut names = self.flags("--name").into_iter();
        let Some((at, name)) = names.find(|(_, name)| !self.names_owner(name)) else {
            return;
        };
        if self.arguments.remove(at) == "--name" && at < self.arguments.len() {
            self.arguments.remove(at);
        }
        self.name = Some(name);
    }

    /// `None` if the caller has said where the stores are.
    fn shop(&self) -> anyhow::Result<Option<String>> {
        let is_inventoryctl = self.tool == "inventoryctl";
        if is_inventoryctl && self.name.is_some() {
            return Ok(self.name.clone());
        }
        // The tool cannot work without the first, and has it after `exec`, so it starts again only once.
        let (required, nodes) = match is_inventoryctl {
            true => (TLS, ENDPOINTS),
            false => (DATABASE, INVENTORY),
        };
        if self.given(&required).is_some() {
            return Ok(None);
        }
        if let Some(nodes) = self.given(&nodes) {
            let owner = local_shop::owner_of(&nodes);
            return Ok(owner.filter(|owner| self.name.as_ref().is_none_or(|name| name == owner)));
        }
        if self.name.is_some() {
            return Ok(self.name.clone());
        }
        // The shell may have sourced the file `env` of a shop.
        let Some(nodes) = ENDPOINTS.variable() else {
            return Ok(Some(shops::DEFAULT.to_owned()));
        };
        let foreign =
            "INVENTORY_ENDPOINTS names an inventory of no local shop; unset it, or add --name";
        local_shop::owner_of(&nodes).context(foreign).map(Some)
    }

    fn variables(&self) -> anyhow::Result<Variables> {
        let Some(shop) = self.shop()? else {
            return Ok(Variables::new());
        };
        let mut variables = LocalShop::open(&shop)?.variables(self.tool)?;
        if self.name.is_none() && shops::others(&shop).is_some() {
            eprintln!("note: several shops run, and this is {shop:?}. --name selects another");
        }
        for group in GROUPS.iter().filter(|group| self.given(group).is_some()) {
            variables.retain(|(name, _)| !group.variables.contains(name));
        }
        Ok(variables)
    }

    /// Without a shop, the tool still reports what it lacks or what is misspelt, with its own exit code.
    fn prepare(&mut self) -> anyhow::Result<Variables> {
        let whole = self.arguments.clone();
        self.take_name();
        if WITHOUT_SHOP.iter().any(|words| self.begins_with(words)) {
            *self = Self::new(self.tool, whole);
            return Ok(Variables::new());
        }
        if self.arguments.is_empty() || HELP.iter().any(|flag| self.has(flag)) {
            return Ok(Variables::new());
        }
        match self.variables() {
            Err(error) if self.name.is_none() => {
                eprintln!("note: {}", command_line::explain(&error));
                Ok(Variables::new())
            }
            variables => variables,
        }
    }

    /// `chaos audit` finds the stores itself, or says why not. But only the shop's settings name its
    /// payment provider.
    fn variables_of_audit(&self) -> Variables {
        let others = [PAYMENTS, INVENTORY, SITE];
        if others.iter().any(|group| self.given(group).is_some()) {
            return Variables::new();
        }
        let name = self.flags("--name").pop();
        let name = name.as_ref().map_or(shops::DEFAULT, |(_, name)| name);
        let shop = LocalShop::open(name);
        shop.map(|shop| shop.payment_variables())
            .unwrap_or_default()
    }

    /// Returns only after a failure.
    fn exec(self, variables: Variables) -> anyhow::Result<u8> {
        let program = match installed() {
            Some(_) => own_program()?,
            None => Programs::build(&[self.tool], false)?.path(self.tool),
        };
        let mut command = Command::new(program);
        if self.name.is_some() {
            for name in GROUPS.iter().flat_map(|group| group.variables) {
                command.env_remove(name);
            }
        }
        command
            .arg0(self.tool)
            .args(&self.arguments)
            .envs(variables);
        Err(command.exec()).with_context(|| format!("cannot run {}", self.tool))
    }
}

/// Starts this process again if it is a tool that needs the variables of the local shop. Otherwise it
/// returns.
pub fn continue_with_local_shop(program: &str) -> anyhow::Result<()> {
    let mut call = Call::new(program, env::args_os().skip(1).collect());
    let variables = match program {
        "chaos" if call.begins_with(&["audit"]) => call.variables_of_audit(),
        _ if TOOLS.contains(&program) => call.prepare()?,
        _ => return Ok(()),
    };
    if call.name.is_some() || !variables.is_empty() {
        call.exec(variables)?;
    }
    Ok(())
}

/// Builds a tool in a checkout, and continues as that tool.
pub fn run_tool(tool: &str, arguments: Vec<OsString>) -> anyhow::Result<u8> {
    let mut call = Call::new(tool, arguments);
    let variables = call.prepare()?;
    call.exec(variables)
}

/// Like [`run_tool`], for a command of the launcher with its `--name`. It fails without a shop.
pub(crate) fn run_for_shop(
    tool: &str,
    arguments: Vec<OsString>,
    name: Option<String>,
) -> anyhow::Result<u8> {
    let mut call = Call::new(tool, arguments);
    call.name = name;
    let variables = call.variables()?;
    call.exec(variables)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(line: &str) -> Call<'static> {
        let mut call = Call::new("orders", line.split(' ').map(OsString::from).collect());
        call.take_name();
        call
    }

    #[test]
    fn the_name_of_the_shop_can_stand_anywhere() {
        for line in [
            "--name demo outbox list",
            "outbox --name=demo list",
            "outbox list --name demo",
        ] {
            let call = call(line);
            assert_eq!(call.name.as_deref(), Some("demo"));
            assert_eq!(call.arguments, ["outbox", "list"]);
        }
    }

    #[test]
    fn an_owner_keeps_their_name() {
        for line in [
            "create-owner --name Ada.Lovelace",
            "create-owner --name default --database-url postgres://",
        ] {
            assert_eq!(call(line).name, None);
        }
    }

    #[test]
    fn a_shop_is_named_beside_the_owner() {
        let both = call("create-owner --name Ada.Lovelace --name default");
        assert_eq!(both.arguments, ["create-owner", "--name", "Ada.Lovelace"]);
        let again = call("create-owner --again --name misspelt");
        assert_eq!(again.name.as_deref(), Some("misspelt"));
    }

    #[test]
    fn a_named_shop_adds_nothing_to_another_database() {
        let mixed = call("reconcile --name demo --database-url postgres://other");
        assert_eq!(mixed.shop().unwrap(), None);
    }

    #[test]
    fn a_flag_is_not_the_beginning_of_another() {
        let call = call("reconcile --name demo --inventory-plaintext");
        assert_eq!(call.given(&INVENTORY), None);
        assert!(call.given(&TLS).is_some());
    }
}
