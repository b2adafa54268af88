//! Attacks and 1xx responses over HTTP/2 (RFC 9113). The tests use raw frames, because client
//! libraries refuse to send the attacks, and hide the 1xx responses.

use std::net::SocketAddr;

use rustls::pki_types::CertificateDer;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::client::TlsStream;

use super::{
    Origin, WAIT_TIMEOUT,
    tls::{Files, NAME, config, connect_with},
};
use crate::{
    conformance::{answer::plain, play::Stage},
    scripted::soon,
};

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;
const CONTINUATION: u8 = 9;

const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

const CANCEL: [u8; 4] = [0, 0, 0, 8];
const ENHANCE_YOUR_CALM: [u8; 4] = [0, 0, 0, 11];

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
}

/// Encodes the head of a request without compression (RFC 7541 section 6.2.2). No name or value may
/// have more than 126 bytes.
fn head(method: &str, path: &str, more: &[(&str, &str)]) -> Vec<u8> {
    let mut block = Vec::new();
    let known = [
        (":method", method),
        (":scheme", "https"),
        (":authority", NAME),
        (":path", path),
    ];
    for (name, value) in known.iter().chain(more) {
        block.push(0);
        for text in [name, value] {
            block.push(u8::try_from(text.len()).unwrap());
            block.extend_from_slice(text.as_bytes());
        }
    }
    block
}

/// Sends frames in one piece after the preface of a connection.
async fn send(
    edge: SocketAddr,
    certificate: &CertificateDer<'static>,
    settings: &[u8],
    frames: &[u8],
) -> TlsStream<TcpStream> {
    let mut stream = connect_with(config(certificate, b"h2"), edge)
        .await
        .unwrap();
    let all = [
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        &frame(SETTINGS, 0, 0, settings)[..],
        frames,
    ]
    .concat();
    stream.write_all(&all).await.unwrap();
    stream
}

/// Returns the next frame that begins a response, resets a stream, or ends the connection.
async fn next(stream: &mut (impl AsyncRead + Unpin)) -> (u8, Vec<u8>) {
    let read = async {
        loop {
            let mut head = [0; 9];
            stream.read_exact(&mut head).await.unwrap();
            let mut payload = vec![0; usize::from(u16::from_be_bytes([head[1], head[2]]))];
            stream.read_exact(&mut payload).await.unwrap();
            if matches!(head[3], HEADERS | RST_STREAM | GOAWAY) {
                return (head[3], payload);
            }
        }
    };
    tokio::time::timeout(WAIT_TIMEOUT, read)
        .await
        .expect("the edge does not react")
}

#[tokio::test(flavor = "multi_thread")]
async fn floods_end_the_connection() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let edge = files.edge(&origin).await;
    let get = head("GET", "/v1/products/a", &[]);
    let cancelled = |nth: u32| {
        let stream = 2 * nth + 1;
        [
            frame(HEADERS, END_STREAM | END_HEADERS, stream, &get),
            frame(RST_STREAM, 0, stream, &CANCEL),
        ]
        .concat()
    };
    let endless = [
        frame(HEADERS, END_STREAM, 1, &get),
        frame(CONTINUATION, 0, 1, &[]).repeat(100),
    ]
    .concat();
    // A header of 126 bytes that enters the compression table, and 2,000 references to it.
    let bomb = [
        &get[..],
        &[0x40, 1, b'x', 126],
        &[b'y'; 126],
        &[0x80 | 62; 2_000],
    ]
    .concat();
    for (what, frames) in [
        (
            "rapid resets (CVE-2023-44487)",
            (0..100).flat_map(cancelled).collect(),
        ),
        ("a head without an end (CVE-2024-27316)", endless),
        (
            "a head that is large only after decompression",
            frame(HEADERS, END_STREAM | END_HEADERS, 1, &bomb),
        ),
    ] {
        let (kind, payload) = next(&mut send(edge.address, &certificate, &[], &frames).await).await;
        assert_eq!(kind, GOAWAY, "{what}");
        assert_eq!(payload.get(4..8), Some(&ENHANCE_YOUR_CALM[..]), "{what}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_reads_single_bytes_loses_the_response() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let edge = files.edge_with(&origin, &["--stall-limit-s", "1"]).await;
    let no_window = [0, 4, 0, 0, 0, 0];
    let get = frame(
        HEADERS,
        END_STREAM | END_HEADERS,
        1,
        &head("GET", "/sign-in", &[]),
    );
    let (mut read, mut write) =
        tokio::io::split(send(edge.address, &certificate, &no_window, &get).await);
    assert_eq!(next(&mut read).await.0, HEADERS);
    let end = tokio::spawn(async move { next(&mut read).await.0 });
    let one_byte = frame(WINDOW_UPDATE, 0, 1, &[0, 0, 0, 1]);
    soon("the reset", async || {
        write.write_all(&one_byte).await.unwrap();
        end.is_finished()
    })
    .await;
    assert_eq!(end.await.unwrap(), RST_STREAM);
}

/// Starts an edge with TLS in front of a scripted origin.
async fn stage(files: &Files) -> Stage {
    let cert = files.cert();
    let key = files.key();
    let tls = [
        "--tls-cert",
        cert.to_str().unwrap(),
        "--tls-key",
        key.to_str().unwrap(),
    ];
    Stage::open_with(&[&tls[..], &["--profile", "rfc", "--workers", "1"]].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_get_the_1xx_responses_of_the_origin() {
    let (files, certificate) = Files::new();
    let stage = stage(&files).await;
    stage
        .origin
        .will_say(vec![plain().interim(103, &[("Link", "</a>")])]);
    let get = frame(HEADERS, END_STREAM | END_HEADERS, 1, &head("GET", "/", &[]));
    let mut stream = send(stage.address, &certificate, &[], &get).await;
    let early = next(&mut stream).await;
    let last = next(&mut stream).await;
    // The Huffman code of `103`, and `:status: 200` (RFC 7541 appendices A and B).
    assert_eq!(early.0, HEADERS, "{early:?}");
    assert_eq!(early.1[1..4], [0x82, 0x08, 0x19][..], "{early:?}");
    assert_eq!(last.0, HEADERS, "{last:?}");
    assert_eq!(last.1[0], 0x88, "{last:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_body_of_a_request_never_becomes_another_request_to_the_origin() {
    const BODY: &str = "0\r\n\r\nGET /smuggled HTTP/1.1\r\nHost: a\r\n\r\n";
    let (files, certificate) = Files::new();
    let stage = stage(&files).await;
    let length = BODY.len().to_string();
    let length = ("content-length", length.as_str());
    for (more, is_valid) in [
        (vec![], true),
        (vec![length], true),
        (vec![length, length], true),
        (vec![("content-length", "5")], false),
        (vec![length, ("content-length", "5")], false),
        (vec![("transfer-encoding", "chunked")], false),
        (vec![("te", "chunked")], false),
        (vec![("connection", "content-length"), length], false),
        (vec![("x", "a\r\nTransfer-Encoding: chunked")], false),
    ] {
        let post = frame(HEADERS, END_HEADERS, 1, &head("POST", "/first", &more));
        let frames = [post, frame(DATA, END_STREAM, 1, BODY.as_bytes())].concat();
        let (kind, payload) =
            next(&mut send(stage.address, &certificate, &[], &frames).await).await;
        // This byte is `:status: 200` (RFC 7541 appendix A).
        assert_eq!(
            kind == HEADERS && payload[0] == 0x88,
            is_valid,
            "{more:?}: frame {kind} with {payload:?}"
        );
    }
    let received = stage.origin.received();
    assert_eq!(received.len(), 3, "{received:#?}");
    for request in received {
        assert_eq!(request.head.target(), "/first");
        assert_eq!(&request.content.bytes[..], BODY.as_bytes());
        let lengths = [
            request.head.all("content-length"),
            request.head.all("transfer-encoding"),
        ]
        .concat();
        assert_eq!(lengths.len(), 1, "{lengths:?}");
    }
}
