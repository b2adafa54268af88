//! Signs in to the mail server, and sends test messages and alerts.

use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use lettre::{Address, AsyncTransport, Message, message::header::ContentType, transport::smtp};
use storefront_smtp::{SmtpUrl, advice};

use crate::{
    config::settings::Settings,
    operate::findings::{Finding, Seen},
};

/// For the whole conversation. A mail server on another continent needs about two seconds.
const TIMEOUT: Duration = Duration::from_secs(30);

fn explain(error: smtp::Error) -> anyhow::Error {
    anyhow!("{error}. {}", advice(&error))
}

pub(super) fn check(settings: &Settings, send_to: Option<&Address>) -> Finding<Seen> {
    let url = SmtpUrl::parse(&settings.smtp_url)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let talk = async { tokio::time::timeout(TIMEOUT, talk(&url, settings, send_to)).await };
    let seen = runtime.block_on(talk).ok().context(
        "the mail server does not respond. Check host, port and encryption in SMTP_URL. Some hosting providers block ports for mail",
    )??;
    let warnings = url.warnings();
    Ok(match warnings.is_empty() {
        true => Seen::Fine(seen),
        false => Seen::Warning(format!("{}. Otherwise, {seen}", warnings.join("; "))),
    })
}

pub(super) fn send(
    settings: &Settings,
    recipients: &[Address],
    subject: &str,
    text: String,
) -> anyhow::Result<()> {
    let message = Message::builder().from(settings.mail_from.clone());
    let message = recipients
        .iter()
        .fold(message, |message, to| message.to(to.clone().into()));
    let message = message.subject(subject).header(ContentType::TEXT_PLAIN);
    let message = message.body(text)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let url = SmtpUrl::parse(&settings.smtp_url)?;
        let server = url.transport(&settings.mail_from.email, TIMEOUT)?;
        let sent = tokio::time::timeout(TIMEOUT, server.send(message)).await;
        let sent = sent.context("the mail server does not respond")?;
        sent.map(drop).map_err(explain)
    })
}

async fn talk(url: &SmtpUrl, settings: &Settings, send_to: Option<&Address>) -> Finding {
    let server = url.transport(&settings.mail_from.email, TIMEOUT)?;
    let Some(to) = send_to else {
        let is_connected = server.test_connection().await.map_err(explain)?;
        ensure!(is_connected, "the mail server hung up. Check SMTP_URL");
        return Ok(
            "the server accepts the shop. `--send-to ADDRESS` tests the delivery".to_owned(),
        );
    };
    let message = Message::builder()
        .from(settings.mail_from.clone())
        .to(to.clone().into())
        .subject(format!("Test message from {}", settings.shop.domain))
        .body("Your shop can send email.\n".to_owned())?;
    server.send(message).await.map_err(explain)?;
    Ok(format!(
        "sent a message to {to}. Check that it is not marked as spam"
    ))
}
