//! The mailbox as its clients see it.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

use std::{
    io::{BufRead, BufReader, Write},
    net::{SocketAddr, TcpStream},
    time::Duration,
};

use mailbox::Message;
use serde::Deserialize;
use storefront_service::Listeners;
use test_support::Client;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// Shorter than the minute after which the mailbox closes an idle connection, and so has room.
const GREETING_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
struct List {
    items: Vec<Message>,
}

struct Running {
    http: Client,
    smtp: SocketAddr,
    stop: CancellationToken,
}

impl Running {
    async fn start() -> Self {
        let listeners = Listeners::loopback().await.unwrap();
        let smtp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let running = Self {
            http: Client::new(listeners.http_addr().unwrap()),
            smtp: smtp.local_addr().unwrap(),
            stop: CancellationToken::new(),
        };
        tokio::spawn(mailbox::run(listeners, smtp, running.stop.clone()));
        running
    }

    async fn messages(&self, query: &str) -> Vec<Message> {
        let list = self.http.get(&format!("/v1/messages{query}")).await;
        list.parse::<List>().items
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// Sends each part and returns the codes of the replies.
fn talk(address: SocketAddr, parts: &[&str]) -> Vec<String> {
    let mut stream = TcpStream::connect(address).unwrap();
    let mut replies = BufReader::new(stream.try_clone().unwrap())
        .lines()
        .map(Result::unwrap);
    // A line with a space after the code is the last one of its reply.
    let mut reply = || replies.find(|line| line.as_bytes()[3] == b' ').unwrap()[..3].to_owned();
    let mut codes = vec![reply()];
    for part in parts {
        stream.write_all(format!("{part}\r\n").as_bytes()).unwrap();
        codes.push(reply());
    }
    codes
}

#[tokio::test(flavor = "multi_thread")]
async fn an_email_arrives_once_for_each_recipient() {
    let running = Running::start().await;
    let email = "Subject: =?utf-8?Q?Gr=C3=BC=C3=9Fe?=\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n..dots\r\nend\r\n.";
    let parts = [
        "EHLO test",
        "RCPT TO:<early@example.org>",
        "MAIL FROM:<shop@example.org> SIZE=99",
        "DATA",
        "RCPT TO:<ada@example.org>",
        "RCPT TO:<bounce-1@example.org>",
        "RCPT TO:<eve@example.org>",
        "DATA",
        email,
        "AUTH PLAIN",
        "QUIT",
    ];
    let smtp = running.smtp;
    let codes = tokio::task::spawn_blocking(move || talk(smtp, &parts))
        .await
        .unwrap();
    assert_eq!(
        codes,
        [
            "220", "250", "503", "250", "503", "250", "550", "250", "354", "250", "502", "221"
        ]
    );
    assert_eq!(running.messages("").await.len(), 2);
    let messages = running.messages("?to=Ada@example.org").await;
    let subject = messages[0].subject.as_str();
    let text = messages[0].text.replace("\r\n", "\n");
    assert_eq!(subject, "Grüße");
    assert_eq!(text.trim_end(), ".dots\nend");
    assert_eq!(messages[0].html, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn three_busy_regions_are_served_and_each_email_is_counted() {
    let running = Running::start().await;
    let smtp = running.smtp;
    let send = move || {
        let _open = Vec::from_iter((0..300).map(|_| {
            let stream = TcpStream::connect(smtp).unwrap();
            stream.set_read_timeout(Some(GREETING_TIMEOUT)).unwrap();
            stream.peek(&mut [0]).expect("a greeting");
            stream
        }));
        let email = [
            &["MAIL FROM:<shop@example.org>"][..],
            &["RCPT TO:<ada@example.org>"; 100],
            &["DATA", "Subject: Hello\r\n\r\nAda\r\n."],
        ];
        talk(smtp, &email.concat().repeat(6))
    };
    tokio::task::spawn_blocking(send).await.unwrap();
    let list = running.http.read("/v1/messages").await;
    assert_eq!(list["received"], 600);
    assert_eq!(list["items"].as_array().unwrap().len(), 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_sms_arrives_and_the_page_shows_it_as_text() {
    let running = Running::start().await;
    let sms = |to: &str| {
        let path = "/2010-04-01/Accounts/AC1/Messages.json";
        let fields = [
            ("To", to),
            ("From", "+4915100"),
            ("Body", "<script>1</script>"),
        ];
        running.http.form(path, fields)
    };
    let with_login = |to: &str| sms(to).with(|request| request.basic_auth("AC1", Some("secret")));
    sms("+4930123456").await.expect(401);
    assert_eq!(with_login("12").await.json()["code"], 21_211);
    with_login("+4930123456").await.expect(201);
    assert_eq!(
        running.messages("?to=%2B4930123456").await[0].text,
        "<script>1</script>"
    );
    let page = running.http.get("/").await.text;
    assert!(
        page.contains("&lt;script&gt;") && !page.contains("<script>"),
        "{page}"
    );
}
