//! One checkout request and its response.

use std::{fmt::Write, io, time::Duration};

use orders_api::paths;
use storefront_types::Problem;
use uuid::Uuid;

use crate::wire::Wire;

/// Pause before a client repeats a request, unless the response has `Retry-After`.
pub(crate) const PAUSE: Duration = Duration::from_secs(1);

const ADDRESS: &str = r#"{"delivery_address":{"name":"Ada","line1":"1 Main St","city":"Berlin","postal_code":"10115","country":"DE"}}"#;

/// The response to a checkout.
pub(super) struct Reply {
    pub(super) status: u16,
    /// The body, unless the shop accepted the order.
    pub(super) refusal: String,
    /// Keeps the shopper's place in the waiting line. The client sends it with the next request.
    pub(super) ticket: Option<String>,
    pub(super) retry_after: Duration,
}

/// `key` identifies the checkout, so a repeated request does not buy twice.
pub(super) async fn check_out(
    wire: &mut Wire,
    token: &str,
    key: Uuid,
    ticket: Option<&str>,
) -> io::Result<Reply> {
    let mut headers = format!("Idempotency-Key: {key}\r\n");
    if let Some(ticket) = ticket {
        // Writing to a String cannot fail.
        let _ = write!(headers, "Waiting-Ticket: {ticket}\r\n");
    }
    let (status, body) = wire
        .exchange(&post(paths::CHECKOUT, Some(token), &headers, ADDRESS))
        .await?;
    let refusal = if status < 300 {
        String::new()
    } else {
        String::from_utf8_lossy(body).into_owned()
    };
    let retry_after = wire
        .header("retry-after")
        .and_then(|seconds| seconds.parse().ok())
        .map_or(PAUSE, Duration::from_secs);
    Ok(Reply {
        status,
        ticket: ticket_of(&refusal),
        refusal,
        retry_after,
    })
}

/// The ticket in a `waiting-line` problem.
pub(crate) fn ticket_of(refusal: &str) -> Option<String> {
    let problem: Problem = serde_json::from_str(refusal).ok()?;
    problem.members.get("ticket")?.as_str().map(str::to_owned)
}

/// `headers` are further header lines.
pub(crate) fn post(path: &str, token: Option<&str>, headers: &str, body: &str) -> Vec<u8> {
    let session = token.map(|token| format!("Authorization: Bearer {token}\r\n"));
    let session = session.unwrap_or_default();
    format!(
        "POST {path} HTTP/1.1\r\nHost: bench\r\n{session}{headers}Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .into_bytes()
}

#[cfg(test)]
mod tests {
    use storefront_types::ProblemType;
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    use super::*;

    #[tokio::test]
    async fn a_reply_has_the_ticket_and_the_pause() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let edge = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            while !request.ends_with(ADDRESS.as_bytes()) {
                stream.read_buf(&mut request).await.unwrap();
            }
            let body = serde_json::to_string(
                &Problem::new(ProblemType::WaitingLine).member("ticket", "18-def"),
            )
            .unwrap();
            let head = format!(
                "HTTP/1.1 429 -\r\nRetry-After: 7\r\nContent-Length: {}\r\n\r\n",
                body.len()
            );
            stream.write_all((head + &body).as_bytes()).await.unwrap();
            String::from_utf8(request).unwrap()
        };
        let client = async {
            let mut wire = Wire::open(&address).await.unwrap();
            check_out(&mut wire, "token", Uuid::nil(), Some("17-abc"))
                .await
                .unwrap()
        };
        let (reply, request) = tokio::join!(client, edge);
        assert_eq!(reply.status, 429);
        assert_eq!(reply.ticket.as_deref(), Some("18-def"));
        assert_eq!(reply.retry_after, Duration::from_secs(7));
        assert!(
            request.contains("\r\nWaiting-Ticket: 17-abc\r\n"),
            "{request}"
        );
    }
}
