//! How the commands for operators print their results.

/// Output format of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Output {
    /// A table for people
    Table,
    /// One JSON object for programs
    Json,
}
