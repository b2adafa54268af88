//! Receives e-mails: the part of SMTP (RFC 5321) that a client needs to deliver one.

use std::{io, sync::Arc, time::Duration};

use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
    sync::Semaphore,
    time::timeout,
};

use crate::{
    messages::Messages,
    refusals::{OF_MAIL_SERVERS, Refusals},
};

/// Size limit of an e-mail. The shop sends no images, and its mails have less than 50 KiB.
const MAX_EMAIL_BYTES: u64 = 1024 * 1024;

/// Size limit of a line. RFC 5321 section 4.5.3.1 allows 1,000 bytes, but some clients send longer
/// ones.
const MAX_LINE_BYTES: u64 = 64 * 1024;

/// RFC 5321 section 4.5.3.1.8 requires at least 100.
const MAX_RECIPIENTS: usize = 100;

/// Enough for five regions with a hundred each. Together with the size limit of an e-mail, this
/// limits the memory of open connections to 512 MiB.
const MAX_CONNECTIONS: usize = 512;

/// Time limit for the next line of a client.
const IDLE_LIMIT: Duration = Duration::from_secs(60);

/// Pause after a failed accept, for example when the process has no free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Never returns.
pub(crate) async fn serve(listener: TcpListener, messages: Messages, refusals: Refusals) {
    let room = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let Ok(room) = room.clone().acquire_owned().await else {
            return;
        };
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let messages = messages.clone();
        let refusals = refusals.clone();
        tokio::spawn(async move {
            if let Err(error) = (Session {
                client: BufReader::new(stream),
                messages,
                refusals,
                envelope: None,
            })
            .run()
            .await
            {
                tracing::debug!(%error, "the connection ended early");
            }
            drop(room);
        });
    }
}

struct Session {
    client: BufReader<TcpStream>,
    messages: Messages,
    refusals: Refusals,
    /// The recipients after `MAIL`.
    envelope: Option<Vec<String>>,
}

impl Session {
    async fn run(mut self) -> io::Result<()> {
        self.reply("220 mailbox ESMTP").await?;
        let mut line = Vec::new();
        while self.read_line(&mut line).await? {
            let command = String::from_utf8_lossy(&line).trim_end().to_owned();
            let (verb, rest) = command.split_once(' ').unwrap_or((&command, ""));
            match verb.to_ascii_uppercase().as_str() {
                "EHLO" => {
                    self.envelope = None;
                    let size = format!("250 SIZE {MAX_EMAIL_BYTES}");
                    self.reply(&format!(
                        "250-mailbox\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n{size}"
                    ))
                    .await?;
                }
                "HELO" | "RSET" => {
                    self.envelope = None;
                    self.reply("250 OK").await?;
                }
                "MAIL" => self.mail(rest).await?,
                "RCPT" => self.recipient(rest).await?,
                "DATA" => self.data().await?,
                "NOOP" => self.reply("250 OK").await?,
                "QUIT" => return self.reply("221 Bye").await,
                _ => {
                    self.reply("502 5.5.1 This command is not implemented")
                        .await?
                }
            }
        }
        Ok(())
    }

    async fn mail(&mut self, rest: &str) -> io::Result<()> {
        if self.envelope.is_some() {
            return self
                .reply("503 5.5.1 Finish the current message, or send RSET")
                .await;
        }
        if path(rest, "FROM:").is_none() {
            return self.reply("501 5.5.4 Send MAIL FROM:<address>").await;
        }
        self.envelope = Some(Vec::new());
        self.reply("250 OK").await
    }

    async fn recipient(&mut self, rest: &str) -> io::Result<()> {
        let Some(recipients) = &mut self.envelope else {
            return self.reply("503 5.5.1 Send MAIL first").await;
        };
        let reply = match path(rest, "TO:") {
            None | Some("") => "501 5.5.4 Send RCPT TO:<address>",
            Some(_) if recipients.len() >= MAX_RECIPIENTS => "452 4.5.3 Too many recipients",
            Some(to) => match self.refusals.find(&OF_MAIL_SERVERS, to) {
                Some(refusal) => refusal,
                None => {
                    recipients.push(to.to_owned());
                    "250 OK"
                }
            },
        };
        self.reply(reply).await
    }

    async fn data(&mut self) -> io::Result<()> {
        let recipients = match self.envelope.take() {
            Some(recipients) if !recipients.is_empty() => recipients,
            envelope => {
                self.envelope = envelope;
                return self.reply("503 5.5.1 Send MAIL and RCPT first").await;
            }
        };
        self.reply("354 End with a line that has only a dot")
            .await?;
        let mut email = Vec::new();
        let mut line = Vec::new();
        let mut is_too_large = false;
        loop {
            if !self.read_line(&mut line).await? {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if line == b".\r\n" || line == b".\n" {
                break;
            }
            // A client adds a dot to each line that starts with one.
            let text = line.strip_prefix(b".").unwrap_or(&line);
            is_too_large |= (email.len() + text.len()) as u64 > MAX_EMAIL_BYTES;
            if !is_too_large {
                email.extend_from_slice(text);
            }
        }
        if is_too_large {
            return self.reply("552 5.3.4 The message is too large").await;
        }
        match self.messages.add_email(&recipients, &email) {
            true => self.reply("250 OK").await,
            false => self.reply("554 5.6.0 This is not an e-mail").await,
        }
    }

    /// Reads a line with its end. Returns false at the end of the connection.
    async fn read_line(&mut self, line: &mut Vec<u8>) -> io::Result<bool> {
        line.clear();
        let mut limited = (&mut self.client).take(MAX_LINE_BYTES);
        timeout(IDLE_LIMIT, limited.read_until(b'\n', line)).await??;
        match line.last() {
            None => Ok(false),
            Some(b'\n') => Ok(true),
            Some(_) => Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "a line has no end, or is too long",
            )),
        }
    }

    async fn reply(&mut self, text: &str) -> io::Result<()> {
        self.client
            .get_mut()
            .write_all(format!("{text}\r\n").as_bytes())
            .await
    }
}

/// The address in `FROM:<address> SIZE=9`.
fn path<'a>(text: &'a str, keyword: &str) -> Option<&'a str> {
    let (name, rest) = text.split_at_checked(keyword.len())?;
    let address = rest.trim_start().strip_prefix('<')?.split_once('>')?.0;
    name.eq_ignore_ascii_case(keyword).then_some(address)
}

#[cfg(test)]
mod tests {
    use super::path;

    #[test]
    fn an_address_is_between_angle_brackets() {
        assert_eq!(
            path("from:<ada@example.org> SIZE=9", "FROM:"),
            Some("ada@example.org")
        );
        assert_eq!(path("FROM: <>", "FROM:"), Some(""));
        assert_eq!(path("TO:<a@b>", "FROM:"), None);
        assert_eq!(path("FROM:a@b", "FROM:"), None);
    }
}
