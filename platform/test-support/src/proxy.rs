//! A TCP proxy in front of one server. Unlike the links of a drill, it never revives a connection.

use std::{
    fmt::Display,
    future::{pending, ready},
    io,
    net::SocketAddr,
    sync::{Arc, OnceLock},
};

use reqwest::Url;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::watch,
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Link {
    Up,
    DropsPackets,
    Cut,
}

type Filter = Arc<OnceLock<Box<dyn Fn(&[u8]) -> bool + Send + Sync>>>;

/// It runs until its test ends, also after this value is dropped.
pub struct Proxy {
    pub address: SocketAddr,
    link: watch::Sender<Link>,
    filter: Filter,
}

impl Proxy {
    /// `server` is `HOST:PORT`, or a URL with a port.
    pub async fn to(server: impl Display) -> Self {
        let mut server = server.to_string();
        if server.contains("://") {
            let url = Url::parse(&server).unwrap();
            server = format!("{}:{}", url.host().unwrap(), url.port().unwrap());
        }
        Self::resolving(move || ready(Some(server.clone()))).await
    }

    /// Asks for the `HOST:PORT` of each new connection, as a client does with a name in DNS.
    pub async fn resolving<F>(resolve: impl Fn() -> F + Send + 'static) -> Self
    where
        F: Future<Output = Option<String>> + Send + 'static,
    {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = watch::Sender::new(Link::Up);
        let filter = Filter::default();
        let proxy = Self {
            address: listener.local_addr().unwrap(),
            link: link.clone(),
            filter: filter.clone(),
        };
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, resolve(), link.subscribe(), filter.clone()));
            }
        });
        proxy
    }

    /// Shows `passes` each chunk that a client sends. `false` ends that connection.
    pub fn filter(&self, passes: impl Fn(&[u8]) -> bool + Send + Sync + 'static) {
        assert!(self.filter.set(Box::new(passes)).is_ok(), "a second filter");
    }

    /// Replaces the server's address in a URL with the proxy's.
    pub fn url(&self, url: &str) -> String {
        let mut url = Url::parse(url).unwrap();
        url.set_ip_host(self.address.ip()).unwrap();
        url.set_port(Some(self.address.port())).unwrap();
        url.into()
    }

    /// Connections stay open, and never carry data again.
    pub fn drop_packets(&self) {
        self.link.send_replace(Link::DropsPackets);
    }

    /// Closes all connections, and each new one.
    pub fn cut(&self) {
        self.link.send_replace(Link::Cut);
    }

    /// New connections work again.
    pub fn heal(&self) {
        self.link.send_replace(Link::Up);
    }
}

async fn forward(
    mut client: TcpStream,
    server: impl Future<Output = Option<String>>,
    mut link: watch::Receiver<Link>,
    filter: Filter,
) -> io::Result<()> {
    let mut server = TcpStream::connect(server.await.ok_or(io::ErrorKind::NotFound)?).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (mut requests, mut to_client) = client.split();
    let (mut responses, mut to_server) = server.split();
    let sending = async {
        let mut buffer = vec![0; 65_536];
        while let length @ 1.. = requests.read(&mut buffer).await? {
            if filter
                .get()
                .is_some_and(|passes| !passes(&buffer[..length]))
            {
                break;
            }
            to_server.write_all(&buffer[..length]).await?;
        }
        Ok(())
    };
    let fault = async {
        link.wait_for(|link| *link != Link::Up)
            .await
            .ok()
            .map(|link| *link)
    };
    tokio::select! {
        biased;
        fault = fault => if fault == Some(Link::DropsPackets) { pending().await } else { Ok(()) },
        sent = sending => sent,
        copied = tokio::io::copy(&mut responses, &mut to_client) => copied.map(drop),
    }
}
