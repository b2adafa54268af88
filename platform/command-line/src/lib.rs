//! How the commands for operators report mistakes.

use std::env;

use clap::{
    Parser,
    error::{ContextKind, ContextValue},
};

/// Reads the arguments of this process. After a mistake, it shows the usage line of `--help`.
/// clap's own line lists each option that a variable sets, as if the person had to type it.
pub fn parse<T: Parser>() -> T {
    T::try_parse().unwrap_or_else(|mut error| {
        if error.get(ContextKind::Usage).is_some() {
            let mut whole = T::command();
            whole.build();
            let words = env::args_os().skip(1);
            let named = words.fold(&whole, |command, word| {
                command.find_subcommand(word).unwrap_or(command)
            });
            let usage = ContextValue::StyledStr(named.clone().render_usage());
            error.insert(ContextKind::Usage, usage);
        }
        error.exit()
    })
}

/// Writes an error and its causes in one line. Many errors already name their cause, so it is left
/// out then.
pub fn explain(error: &anyhow::Error) -> String {
    let mut line = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !line.contains(&cause) {
            line = format!("{line}: {cause}");
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    #[test]
    fn a_cause_stands_once() {
        let error = anyhow!("no such file")
            .context("ca.pem: no such file")
            .context("cannot connect");
        assert_eq!(explain(&error), "cannot connect: ca.pem: no such file");
    }
}
