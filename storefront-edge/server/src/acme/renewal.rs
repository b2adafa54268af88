//! Decides when to order a certificate, and orders it.

use std::time::Duration;

use tokio::time::Instant;

use super::{authority::Authority, certificate::Certificate, twin::Twin};

/// The last pause repeats. An edge so stays below Let's Encrypt's five failures for a name in an
/// hour.
const RETRY_PAUSES: [Duration; 4] = [
    Duration::from_secs(60),
    Duration::from_secs(5 * 60),
    Duration::from_secs(15 * 60),
    Duration::from_secs(60 * 60),
];

/// A twin that no client asks for probably has no DNS record. Let's Encrypt suspends a name that
/// keeps failing more than once a day, and up to five edges share the account.
const UNUSED_TWIN_PAUSE: Duration = Duration::from_secs(7 * 24 * 60 * 60);

fn retry_pause(earlier_failures: usize, is_expected: bool) -> Duration {
    if is_expected {
        RETRY_PAUSES[earlier_failures.min(RETRY_PAUSES.len() - 1)]
    } else {
        UNUSED_TWIN_PAUSE
    }
}

struct Failure {
    /// Consecutive failures before this one.
    earlier: usize,
    at: Instant,
    error: String,
}

pub(super) struct Renewal<'a> {
    certificate: &'a Certificate,
    twin: Option<&'a Twin>,
    failure: Option<Failure>,
}

impl<'a> Renewal<'a> {
    pub(super) fn new(certificate: &'a Certificate, twin: Option<&'a Twin>) -> Self {
        Self {
            certificate,
            twin,
            failure: None,
        }
    }

    /// Returns `None` for the certificate of another domain.
    fn own_twin(&self) -> Option<&'a Twin> {
        self.twin.filter(|twin| self.certificate.covers(&twin.name))
    }

    pub(super) fn time_to_order(&self) -> Duration {
        let is_expected = self.own_twin().is_none_or(Twin::is_expected);
        let time_to_retry = self.failure.as_ref().map_or(Duration::ZERO, |failure| {
            retry_pause(failure.earlier, is_expected).saturating_sub(failure.at.elapsed())
        });
        self.certificate.time_to_renewal().max(time_to_retry)
    }

    /// Why the certificate is overdue. A shop needs no twin, so that has no errors.
    pub(super) fn error(&self) -> Option<&str> {
        let failure = self
            .failure
            .as_ref()
            .filter(|_| self.own_twin().is_none())?;
        Some(&failure.error)
    }

    /// Orders the certificate if it is due.
    pub(super) async fn run(&mut self, authority: &Authority<'_>, skips_pause: bool) {
        let certificate = self.certificate;
        certificate.reload();
        if !certificate.time_to_renewal().is_zero() {
            self.failure = None;
            return;
        }
        if !skips_pause && !self.time_to_order().is_zero() {
            return;
        }
        let ordered = authority.order(&certificate.names).await;
        let domains = certificate.names.join(",");
        let Err(error) = ordered.and_then(|pem| certificate.replace(&pem)) else {
            tracing::info!(%domains, "got a new certificate");
            // The twin's record has probably come with this late one.
            if let (Some(_), Some(twin)) = (self.failure.take(), self.twin) {
                twin.set_expected(true);
            }
            return;
        };
        let error = format!("{domains}: {error:#}");
        if let Some(twin) = self.own_twin() {
            twin.set_expected(false);
            tracing::info!(reason = %error, "no certificate for this optional domain; to redirect it to the shop, give it a DNS record");
        }
        let earlier = self.failure.as_ref().map_or(0, |last| last.earlier + 1);
        self.failure = Some(Failure {
            earlier,
            at: Instant::now(),
            error,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_to_an_hour_and_an_unused_twin_waits_a_week() {
        let minutes =
            [0, 1, 2, 3, 4, 1000].map(|earlier| retry_pause(earlier, true).as_secs() / 60);
        assert_eq!(minutes, [1, 5, 15, 60, 60, 60]);
        assert_eq!(retry_pause(0, false).as_secs() / 3600, 7 * 24);
    }
}
