//! Turns the settings into the environment variables of each service.

use std::{net::SocketAddr, path::Path};

use deploy_api::ProcessKind;

use super::{Https, SECRET, Settings};
use crate::config::secrets::write_private;

pub(crate) type Variables = Vec<(&'static str, String)>;

const STRIPE_KEY: &str = "stripe.key";
const STRIPE_WEBHOOK_SECRETS: &str = "stripe-webhook.key";

/// What differs between the launcher and containers.
pub(crate) struct Host<'a> {
    /// The folder in which `orders` finds what [`Settings::write_secrets`] wrote.
    pub(crate) secrets: &'a Path,
    /// The networks from which the shop's own processes and a local proxy connect.
    pub(crate) networks: &'a str,
}

/// The surroundings of the edge that serves HTTPS.
pub(crate) struct PublicEdge<'a> {
    pub(crate) acme_folder: &'a Path,
    pub(crate) dashboard: &'a str,
    /// The addresses for HTTPS and HTTP within a container. Compose maps the public ones to them.
    pub(crate) mapped: Option<(SocketAddr, SocketAddr)>,
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

impl Settings {
    /// Name and content of the files from which `orders` reads secrets.
    pub(crate) fn secret_files(&self) -> Vec<(&'static str, &str)> {
        let files = self.stripe.iter().flat_map(|stripe| {
            [
                (STRIPE_KEY, stripe.key.as_str()),
                (STRIPE_WEBHOOK_SECRETS, stripe.webhook_secrets.as_str()),
            ]
        });
        files.collect()
    }

    pub(crate) fn write_secrets(&self, folder: &Path) -> anyhow::Result<()> {
        let mut files = self.secret_files().into_iter();
        files.try_for_each(|(name, secret)| write_private(&folder.join(name), secret.as_bytes()))
    }

    pub(crate) fn variables(&self, kind: ProcessKind, host: &Host<'_>) -> Variables {
        let mut variables = vec![
            ("SHOP_NAME", self.name.clone()),
            ("SHOP_URL", self.shop.url.clone()),
            ("PUBLIC_URL", self.shop.url.clone()),
            ("ADMIN_URL", self.admin.url.clone()),
        ];
        variables.extend(
            self.country
                .map(|country| ("SHOP_COUNTRY", country.to_string())),
        );
        let proxies = |own: &str| match &self.trusted_proxies {
            Some(more) => ("TRUSTED_PROXIES", format!("{own},{more}")),
            None => ("TRUSTED_PROXIES", own.to_owned()),
        };
        match (kind, &self.https) {
            (ProcessKind::Admin, _) | (ProcessKind::Edge, Https::Proxy { .. }) => {
                variables.push(proxies(host.networks));
            }
            (ProcessKind::Edge, _) => variables.push(proxies("127.0.0.1")),
            (ProcessKind::Notifications, _) => {
                variables.push(("SMTP_URL", self.smtp_url.clone()));
                variables.push(("MAIL_FROM", self.mail_from.to_string()));
                for (name, limit) in [
                    ("SMTP_CONNECTIONS", self.smtp_connections),
                    ("WEBHOOK_CONCURRENCY", self.webhook_concurrency),
                ] {
                    variables.extend(limit.map(|limit| (name, limit.to_string())));
                }
            }
            (ProcessKind::Orders, _) => {
                variables.push(("REQUIRE_COUNTRY", "true".to_owned()));
                variables.push(("REQUIRE_SHOP_SECRET", "true".to_owned()));
                variables.extend(self.secret_variable());
                variables.extend(self.payment_variables(host.secrets));
            }
            _ => {}
        }
        variables
    }

    pub(crate) fn secret_variable(&self) -> Option<(&'static str, String)> {
        self.secret.clone().map(|secret| (SECRET, secret))
    }

    pub(crate) fn payment_variables(&self, secrets: &Path) -> Variables {
        let Some(stripe) = &self.stripe else {
            return vec![("PAYMENTS", "none".to_owned())];
        };
        let webhook_secrets = secrets.join(STRIPE_WEBHOOK_SECRETS);
        let mut variables = vec![
            ("PAYMENTS", "stripe".to_owned()),
            ("PAYMENT_KEY_FILE", text(&secrets.join(STRIPE_KEY))),
            ("PAYMENT_WEBHOOK_SECRET_FILE", text(&webhook_secrets)),
        ];
        variables.extend(stripe.capture.map(|time| ("CAPTURE", time.to_owned())));
        let is_allowed = stripe.allows_test_payments;
        variables.extend(is_allowed.map(|value| ("ALLOW_TEST_PAYMENTS", value.to_owned())));
        variables.extend(stripe.url.clone().map(|url| ("PAYMENT_URL", url)));
        variables
    }

    /// The further variables of the edge that serves HTTPS.
    pub(crate) fn https_variables(&self, edge: &PublicEdge<'_>) -> Variables {
        let (listen, mut variables) = match &self.https {
            Https::Proxy { .. } => return Vec::new(),
            Https::Files { listen, cert, key } => (
                listen,
                vec![("TLS_CERT", text(cert)), ("TLS_KEY", text(key))],
            ),
            Https::Acme {
                listen,
                plaintext,
                url,
                ca,
            } => {
                let domains = format!("{},{}", self.shop.domain, self.admin.domain);
                let plaintext = edge.mapped.map_or(*plaintext, |(_, http)| http);
                let mut variables = vec![
                    ("ACME_DOMAINS", domains),
                    ("ACME_FOLDER", text(edge.acme_folder)),
                    ("ACME_LISTEN", plaintext.to_string()),
                ];
                variables.extend(url.clone().map(|url| ("ACME_URL", url)));
                variables.extend(ca.as_deref().map(|ca| ("ACME_CA", text(ca))));
                (listen, variables)
            }
        };
        let listen = edge.mapped.map_or(*listen, |(https, _)| https);
        variables.extend([
            ("TLS_LISTEN", listen.to_string()),
            ("DASHBOARD", edge.dashboard.to_owned()),
        ]);
        variables
    }
}
