//! `check-ready`: returns 0 if the service in this container is ready. Container images have no
//! HTTP client for their health check.

use std::{
    env,
    io::{self, Read, Write},
    net::TcpStream,
    process::ExitCode,
    time::Duration,
};

const LIMIT: Duration = Duration::from_secs(2);

pub fn main() -> ExitCode {
    let admin = env::var("ADMIN").unwrap_or_else(|_| "127.0.0.1:9000".to_owned());
    match request(&admin) {
        Ok(response) if response.starts_with("HTTP/1.1 200 ") => return ExitCode::SUCCESS,
        Ok(response) => eprintln!("{response}"),
        Err(error) => eprintln!("cannot reach {admin}, the address in ADMIN: {error}"),
    }
    ExitCode::FAILURE
}

fn request(admin: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(admin)?;
    stream.set_read_timeout(Some(LIMIT))?;
    stream.write_all(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response)
}
