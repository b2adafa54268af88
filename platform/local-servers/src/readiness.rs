//! Sends HTTP requests to processes, and waits until they are ready.

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

/// Time limit for a process to become ready.
pub const LIMIT: Duration = Duration::from_secs(60);

const TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// Polls until `check` passes. `alive` returns whether the process still runs. The error has the
/// last reason.
pub fn wait(
    check: impl Fn() -> Result<(), String>,
    mut alive: impl FnMut() -> bool,
) -> Result<(), String> {
    let began = Instant::now();
    loop {
        match check() {
            Ok(()) => return Ok(()),
            Err(_) if !alive() => return Err("the process ended".to_owned()),
            Err(said) if began.elapsed() > LIMIT => {
                return Err(format!("not ready after {LIMIT:?}: {said}"));
            }
            Err(_) => std::thread::sleep(POLL_INTERVAL),
        }
    }
}

/// Sends one request.
pub fn ask(admin: &str, path: &str) -> Result<(), String> {
    get(admin, path).map(drop)
}

/// Returns the whole response, with its head.
pub fn response(address: &str, path: &str) -> Result<String, String> {
    let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
    exchange(address, &request)
}

fn exchange(address: &str, request: &str) -> Result<String, String> {
    let text = |error: std::io::Error| error.to_string();
    // A machine that is down refuses no connection.
    let stream = match address.parse() {
        Ok(address) => TcpStream::connect_timeout(&address, TIMEOUT),
        Err(_) => TcpStream::connect(address),
    };
    let mut stream = stream.map_err(text)?;
    stream.set_read_timeout(Some(TIMEOUT)).map_err(text)?;
    stream.write_all(request.as_bytes()).map_err(text)?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).map_err(text)?;
    Ok(answer)
}

/// Returns the body of a response with status 200, and the reason otherwise.
pub fn get(address: &str, path: &str) -> Result<String, String> {
    body_of(&response(address, path)?)
}

/// Like [`get`], for a JSON request. HTTP/1.0 rules out a chunked response.
pub fn post(address: &str, path: &str, json: &str) -> Result<String, String> {
    let length = json.len();
    let request = format!(
        "POST {path} HTTP/1.0\r\nhost: localhost\r\ncontent-length: {length}\r\n\r\n{json}"
    );
    body_of(&exchange(address, &request)?)
}

fn body_of(answer: &str) -> Result<String, String> {
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or((answer, ""));
    // Patroni uses HTTP/1.0.
    if head.starts_with("HTTP/1.1 200") || head.starts_with("HTTP/1.0 200") {
        return Ok(body.to_owned());
    }
    let said = if body.trim().is_empty() {
        head.lines().next().unwrap_or("nothing")
    } else {
        body
    };
    Err(said.trim().to_owned())
}
