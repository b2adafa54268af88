//! Options for publishing events, and for the command `orders outbox`.

use std::path::PathBuf;

use storefront_types::OrderId;

/// Where the service publishes events, and how many events it keeps.
#[derive(Clone, Debug, clap::Args)]
pub struct EventArgs {
    /// Approximate number of events to keep in the stream `events:orders` of the region's Redis
    #[arg(long, env = "EVENTS_KEEP", default_value_t = 50_000, value_parser = clap::value_parser!(u64).range(1_000..=10_000_000))]
    pub events_keep: u64,
    /// Maximum number of events to keep in PostgreSQL while a sink is down. Above it, the service
    /// drops the oldest events, and `orders outbox list` shows how many each sink missed. It keeps
    /// at most as many delivered events, for seven days
    #[arg(long, env = "EVENTS_OUTBOX_MAX", default_value_t = 5_000_000, value_parser = clap::value_parser!(i64).range(1_000..=1_000_000_000))]
    pub events_outbox_max: i64,
    /// host:port of Kafka-compatible brokers that also receive the events, separated by commas;
    /// needs a build with `--features kafka`
    #[arg(long, env = "EVENTS_KAFKA", value_delimiter = ',')]
    pub events_kafka: Vec<String>,
    /// Kafka topic for the events
    #[arg(long, env = "EVENTS_KAFKA_TOPIC", default_value = "orders.events")]
    pub events_kafka_topic: String,
    #[command(flatten)]
    pub kafka_security: KafkaSecurityArgs,
}

/// How this program and the Kafka brokers authenticate each other.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct KafkaSecurityArgs {
    /// Connect to the brokers with TLS; needs a build with `--features kafka-tls`
    #[arg(long, env = "EVENTS_KAFKA_TLS", requires = "events_kafka")]
    pub events_kafka_tls: bool,
    /// PEM file with the CA certificates for the brokers; default: the certificates of the
    /// operating system
    #[arg(long, env = "EVENTS_KAFKA_CA", requires = "events_kafka_tls")]
    pub events_kafka_ca: Option<PathBuf>,
    /// SASL user name for the brokers
    #[arg(long, env = "EVENTS_KAFKA_USER", requires = "events_kafka")]
    pub events_kafka_user: Option<String>,
    /// File with the user's password; default: the environment variable EVENTS_KAFKA_PASSWORD
    #[arg(
        long,
        env = "EVENTS_KAFKA_PASSWORD_FILE",
        requires = "events_kafka_user"
    )]
    pub events_kafka_password_file: Option<PathBuf>,
    /// SASL mechanism; all except `plain` need a build with `--features kafka-tls`
    #[arg(long, env = "EVENTS_KAFKA_SASL", value_enum, default_value_t)]
    pub events_kafka_sasl: SaslMechanism,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum SaslMechanism {
    /// Sends the password unencrypted: use it only with TLS or in a trusted network
    Plain,
    #[default]
    ScramSha256,
    ScramSha512,
}

#[derive(Clone, Debug, clap::Args)]
pub struct OutboxArgs {
    /// PostgreSQL URL
    #[arg(
        long,
        env = "DATABASE_URL",
        hide_env_values = true,
        global = true,
        default_value = ""
    )]
    pub database_url: String,
    #[command(subcommand)]
    pub command: OutboxCommand,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub enum OutboxCommand {
    /// Print the backlog of each sink, and the parked events with their reasons, as JSON
    List {
        /// Maximum number of parked events to print, oldest first
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
    },
    /// Send parked events again, in order
    Replay {
        #[arg(long)]
        sink: String,
        /// Send only the events of this order
        #[arg(long)]
        order: Option<OrderId>,
    },
    /// Delete one parked event, and send the later events of the same order
    Drop {
        #[arg(long)]
        sink: String,
        /// `row_id` of the event, as `orders outbox list` prints it
        #[arg(long)]
        row: i64,
    },
    /// Remove a sink that no longer exists, so that PostgreSQL stops keeping events for it
    Forget {
        #[arg(long)]
        sink: String,
        /// Do not ask if an instance still sends to it. The sink loses its parked events
        #[arg(long)]
        force: bool,
    },
}
