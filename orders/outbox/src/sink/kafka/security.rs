//! The librdkafka settings for TLS and SASL.
//!
//! This module checks the options itself, because librdkafka only reports that a property is not
//! configured. Never put the password into an error message.

use std::path::Path;

use crate::args::{KafkaSecurityArgs, SaslMechanism};

/// The build includes OpenSSL.
const HAS_TLS: bool = cfg!(feature = "kafka-tls");

/// A larger file is probably not a password file.
const MAX_PASSWORD_BYTES: usize = 1_024;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum SecurityError {
    #[error(
        "{0} needs a build with TLS for Kafka: run `cargo build --release -p orders --features kafka-tls`, or connect through a TLS proxy \
         (docs/develop/events.md)"
    )]
    NotBuilt(&'static str),
    #[error(
        "--events-kafka-user needs a password: use --events-kafka-password-file FILE, or set EVENTS_KAFKA_PASSWORD"
    )]
    NoPassword,
    #[error("cannot use the Kafka password file {path}: {reason}")]
    Password { path: String, reason: String },
    #[error("cannot read {0}: --events-kafka-ca needs a readable PEM file with certificates")]
    NoCertificates(String),
}

/// Reads the password from the file or the environment. Returns an empty string if neither is set.
pub(super) fn password(args: &KafkaSecurityArgs) -> Result<String, SecurityError> {
    let Some(path) = &args.events_kafka_password_file else {
        return Ok(std::env::var("EVENTS_KAFKA_PASSWORD").unwrap_or_default());
    };
    let failed = |reason: String| SecurityError::Password {
        path: path.display().to_string(),
        reason,
    };
    let text = std::fs::read_to_string(path).map_err(|error| failed(error.to_string()))?;
    match text.trim_end_matches(['\r', '\n']) {
        "" => Err(failed("the file is empty".to_owned())),
        long if long.len() > MAX_PASSWORD_BYTES => Err(failed(format!(
            "the file has more than {MAX_PASSWORD_BYTES} bytes"
        ))),
        password => Ok(password.to_owned()),
    }
}

/// Returns the settings for librdkafka.
pub(super) fn settings(
    args: &KafkaSecurityArgs,
    password: &str,
) -> Result<Vec<(&'static str, String)>, SecurityError> {
    let tls = args.events_kafka_tls;
    let sasl = args.events_kafka_sasl;
    if tls && !HAS_TLS {
        return Err(SecurityError::NotBuilt("--events-kafka-tls"));
    }
    let protocol = match (tls, args.events_kafka_user.is_some()) {
        (false, false) => "plaintext",
        (true, false) => "ssl",
        (false, true) => "sasl_plaintext",
        (true, true) => "sasl_ssl",
    };
    let mut settings = vec![("security.protocol", protocol.to_owned())];
    if tls && args.events_kafka_ca.is_none() {
        // The OpenSSL of this build does not know where the operating system keeps its
        // certificates, so librdkafka searches the usual paths.
        settings.push(("ssl.ca.location", "probe".to_owned()));
    }
    if let Some(path) = &args.events_kafka_ca {
        if !is_readable(path) {
            return Err(SecurityError::NoCertificates(path.display().to_string()));
        }
        settings.push(("ssl.ca.location", path.display().to_string()));
    }
    if let Some(user) = &args.events_kafka_user {
        let mechanism = match sasl {
            SaslMechanism::Plain => "PLAIN",
            SaslMechanism::ScramSha256 | SaslMechanism::ScramSha512 if !HAS_TLS => {
                return Err(SecurityError::NotBuilt(
                    "--events-kafka-sasl scram-sha-256 or -512",
                ));
            }
            SaslMechanism::ScramSha256 => "SCRAM-SHA-256",
            SaslMechanism::ScramSha512 => "SCRAM-SHA-512",
        };
        if password.is_empty() {
            return Err(SecurityError::NoPassword);
        }
        settings.push(("sasl.mechanism", mechanism.to_owned()));
        settings.push(("sasl.username", user.clone()));
        settings.push(("sasl.password", password.to_owned()));
    }
    Ok(settings)
}

fn is_readable(path: &Path) -> bool {
    std::fs::File::open(path).is_ok_and(|file| file.metadata().is_ok_and(|file| file.is_file()))
}

#[cfg(test)]
mod tests {
    use rdkafka::{ClientConfig, producer::FutureProducer};

    use super::*;

    fn args(tls: bool, user: Option<&str>, sasl: SaslMechanism) -> KafkaSecurityArgs {
        let user = user.map(str::to_owned);
        KafkaSecurityArgs {
            events_kafka_tls: tls,
            events_kafka_user: user,
            events_kafka_sasl: sasl,
            ..Default::default()
        }
    }

    /// Creates a real producer with the settings.
    fn is_accepted(settings: &[(&'static str, String)]) -> bool {
        let mut config = ClientConfig::new();
        settings.iter().for_each(|(name, value)| {
            config.set(*name, value);
        });
        config.create::<FutureProducer>().is_ok()
    }

    #[test]
    fn librdkafka_accepts_the_settings_or_the_error_names_the_missing_feature() {
        let plain = settings(&args(false, Some("shop"), SaslMechanism::Plain), "secret").unwrap();
        assert!(
            plain.contains(&("security.protocol", "sasl_plaintext".to_owned()))
                && is_accepted(&plain),
            "{plain:?}"
        );
        assert!(is_accepted(
            &settings(&args(false, None, SaslMechanism::Plain), "").unwrap()
        ));
        for (tls, user, sasl) in [
            (true, None, SaslMechanism::Plain),
            (true, Some("shop"), SaslMechanism::Plain),
            (false, Some("shop"), SaslMechanism::ScramSha256),
            (true, Some("shop"), SaslMechanism::ScramSha512),
        ] {
            match settings(&args(tls, user, sasl), "secret") {
                Ok(settings) => assert!(HAS_TLS && is_accepted(&settings), "{settings:?}"),
                Err(error) => assert!(
                    !HAS_TLS && error.to_string().contains("--features kafka-tls"),
                    "{error}"
                ),
            }
        }
    }

    #[test]
    fn errors_name_the_missing_password_or_file() {
        let user = args(false, Some("shop"), SaslMechanism::Plain);
        assert_eq!(settings(&user, ""), Err(SecurityError::NoPassword));
        let file = KafkaSecurityArgs {
            events_kafka_password_file: Some("/nowhere/password".into()),
            ..user
        };
        assert!(
            password(&file)
                .unwrap_err()
                .to_string()
                .contains("/nowhere/password")
        );
        let ca = KafkaSecurityArgs {
            events_kafka_ca: Some("/nowhere/ca.pem".into()),
            ..Default::default()
        };
        assert_eq!(
            settings(&ca, ""),
            Err(SecurityError::NoCertificates("/nowhere/ca.pem".to_owned()))
        );
    }
}
