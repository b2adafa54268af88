//! What a mail server hears from `doctor` and from `notifications`.

use std::{
    fs, io,
    sync::{Arc, Mutex},
};

use local_servers::free_port;
use storefront_tls::PublicTls;
use storefront_token::{Permission, testing::TestKeys};
use test_support::{ServiceProcess, Staff, database, eventually, free_address, redis_url};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

use crate::{
    installed::User,
    running::{program, text},
    shop::try_read,
};

/// This leads to 127.0.0.1, but the shop takes it for the address of another machine.
const REMOTE: &str = "[::ffff:127.0.0.1]";

const GREETING: &str = "EHLO shop.example";
const ENCRYPTED: &str = "password in TLS";
const PLAINTEXT: &str = "password in plaintext";

type Heard = Arc<Mutex<Vec<String>>>;

/// Returns when the client hangs up, or true when it starts TLS.
async fn talk(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    offers_tls: bool,
    password: &str,
    heard: &Heard,
) -> io::Result<bool> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut line = String::new();
        if stream.read_line(&mut line).await? == 0 {
            return Ok(false);
        }
        let command = line.split_whitespace().next().unwrap_or_default();
        let (note, reply) = match command {
            "EHLO" if offers_tls => (line.trim(), "250-mail\r\n250-STARTTLS\r\n250 AUTH PLAIN"),
            "EHLO" => (line.trim(), "250-mail\r\n250 AUTH PLAIN"),
            "AUTH" => (password, "235 accepted"),
            "STARTTLS" if offers_tls => ("", "220 ready"),
            "NOOP" => ("", "250 ok"),
            "QUIT" => ("", "221 bye"),
            _ => ("", "502 not implemented"),
        };
        {
            let mut heard = heard.lock().unwrap();
            if !note.is_empty() && !heard.iter().any(|known| known == note) {
                heard.push(note.to_owned());
            }
        }
        stream.write_all(format!("{reply}\r\n").as_bytes()).await?;
        if reply == "220 ready" {
            return Ok(true);
        }
    }
}

/// Returns its port. With `tls`, it offers STARTTLS. It accepts a password either way.
async fn start_server(tls: Option<TlsAcceptor>, heard: Heard) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let tls = tls.clone();
            let heard = heard.clone();
            tokio::spawn(async move {
                stream.write_all(b"220 mail\r\n").await?;
                if talk(&mut stream, tls.is_some(), PLAINTEXT, &heard).await? {
                    let stream = tls.unwrap().accept(stream).await?;
                    talk(stream, false, ENCRYPTED, &heard).await?;
                }
                io::Result::Ok(())
            });
        }
    });
    port
}

/// With a new self-signed certificate for [`REMOTE`].
fn acceptor(user: &User, is_trusted: bool) -> TlsAcceptor {
    let name = REMOTE.trim_matches(['[', ']']);
    let made = rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
    let cert = user.home.path().join(format!("{is_trusted}.pem"));
    let key = cert.with_extension("key");
    fs::write(&cert, made.cert.pem()).unwrap();
    fs::write(&key, made.signing_key.serialize_pem()).unwrap();
    if is_trusted {
        fs::copy(&cert, user.roots()).unwrap();
    }
    let tls = PublicTls::open(&cert, &key).unwrap();
    TlsAcceptor::from(tls.server_config(&[], None).unwrap())
}

/// The line of `doctor` about the mail server.
fn ask_doctor(user: &User, url: &str) -> String {
    user.set(&[("SMTP_URL", url)]);
    let said = text(&tokio::task::block_in_place(|| user.run("doctor")));
    let line = said.lines().find(|line| line.contains(" mail: "));
    line.unwrap_or_else(|| panic!("{said}")).to_owned()
}

/// Whether `notifications` can sign in.
async fn ask_service(user: &User, database: &str, url: &str) -> bool {
    let keys = TestKeys::new();
    let folder = tempfile::tempdir().unwrap();
    keys.write(folder.path());
    let mut command = program("notifications");
    command
        .args(["serve", "--region", "eu", "--redis-url", &redis_url()])
        .args(["--orders", &free_address().to_string()])
        .args(["--mail-from", "hello@shop.example", "--smtp-url", url])
        .env("TOKEN_KEYS_FILE", folder.path().join("token-keys"))
        .env("DATABASE_URL", database)
        .env("SSL_CERT_FILE", user.roots());
    let log = folder.path().join("log");
    let service = ServiceProcess::start_at(free_address(), command, &log).await;
    let staff = Staff::new(service.url(), keys.staff_token(&[Permission::Settings]));
    eventually("the check of the mail server", async || {
        let status = try_read(&staff, "mail-server").await?;
        status["is_connected"].as_bool()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_password_is_encrypted_and_the_greeting_has_the_shops_domain() {
    let user = User::new(program("storefront").get_program().as_ref());
    user.succeeds(&format!(
        "init --shop-name Mugs --domain localhost:{}",
        free_port().unwrap()
    ));
    user.set(&[("MAIL_FROM", "hello@shop.example")]);
    let database = database("mail_server").await;
    let heard = Heard::default();
    let trusted = start_server(Some(acceptor(&user, true)), heard.clone()).await;
    let untrusted = start_server(Some(acceptor(&user, false)), heard.clone()).await;
    let without_tls = start_server(None, heard.clone()).await;

    for (host, port, query, password, remark) in [
        ("127.0.0.1", untrusted, "", Some(ENCRYPTED), "ok"),
        ("127.0.0.1", without_tls, "", Some(PLAINTEXT), "ok"),
        (REMOTE, trusted, "", Some(ENCRYPTED), "ok"),
        (
            REMOTE,
            trusted,
            "?TLS=required",
            Some(ENCRYPTED),
            "no effect",
        ),
        (REMOTE, untrusted, "", None, "certificate"),
        (REMOTE, without_tls, "", None, "?tls=none"),
        (REMOTE, without_tls, "?tls=opportunistic", None, "FAILED"),
        (
            REMOTE,
            without_tls,
            "?tls=none",
            Some(PLAINTEXT),
            "plaintext",
        ),
    ] {
        let url = format!("smtp://joe:secret@{host}:{port}{query}");
        let expected: Vec<&str> = [GREETING].into_iter().chain(password).collect();
        let take_heard = || std::mem::take(&mut *heard.lock().unwrap());

        let line = ask_doctor(&user, &url);
        assert_eq!(take_heard(), expected, "doctor: {url}");
        let verdict = match (password, remark) {
            (None, _) => "FAILED",
            (_, "ok") => "ok",
            _ => "warning",
        };
        assert!(line.starts_with(verdict), "{url}: {line}");
        assert!(line.contains(remark), "{url}: {line}");
        assert!(!line.contains("secret"), "{line}");

        let is_connected = ask_service(&user, &database, &url).await;
        assert_eq!(take_heard(), expected, "notifications: {url}");
        assert_eq!(is_connected, password.is_some(), "{url}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_url_without_a_password_uses_the_starttls_that_a_server_offers() {
    let user = User::new(program("storefront").get_program().as_ref());
    user.succeeds(&format!(
        "init --shop-name Mugs --domain localhost:{}",
        free_port().unwrap()
    ));
    user.set(&[("MAIL_FROM", "hello@shop.example")]);
    for (query, is_encrypted) in [("", true), ("?tls=none", false)] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtp://{}{query}", listener.local_addr().unwrap());
        let self_signed = acceptor(&user, false);
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await?;
            let heard = Heard::default();
            stream.write_all(b"220 mail\r\n").await?;
            let starts_tls = talk(&mut stream, true, PLAINTEXT, &heard).await?;
            if starts_tls {
                let stream = self_signed.accept(stream).await?;
                // The client may hang up without ending TLS.
                talk(stream, false, ENCRYPTED, &heard).await.ok();
            }
            io::Result::Ok(starts_tls)
        });
        let line = ask_doctor(&user, &url);
        assert!(line.starts_with("ok"), "{url}: {line}");
        assert_eq!(server.await.unwrap().unwrap(), is_encrypted, "{url}");
    }
}
