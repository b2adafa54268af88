//! An HTTP/1.1 server on a thread of this process. It is the origin of a measured edge, or a
//! webhook.

use std::{convert::Infallible, future::Future, net::SocketAddr, thread, time::Duration};

use anyhow::Context;
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::combinators::UnsyncBoxBody;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::oneshot,
    task::LocalSet,
};

pub(crate) type Answer = Response<UnsyncBoxBody<Bytes, Infallible>>;

/// A running server. It stops on drop.
#[derive(Debug)]
pub(crate) struct BackgroundServer {
    pub(crate) address: SocketAddr,
    _running: oneshot::Sender<Infallible>,
}

impl BackgroundServer {
    pub(crate) fn start<A, F>(answer: A) -> anyhow::Result<Self>
    where
        A: Fn(Request<Incoming>) -> F + Clone + Send + 'static,
        F: Future<Output = Answer> + 'static,
    {
        let listener = local_servers::free_listener().context("no free port")?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let (running, stop) = oneshot::channel();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        thread::Builder::new()
            .name("origin".to_owned())
            .spawn(move || {
                let work = async {
                    let Ok(listener) = TcpListener::from_std(listener) else {
                        return;
                    };
                    tokio::select! {
                        () = accept(listener, answer) => {}
                        _ = stop => {}
                    }
                };
                LocalSet::new().block_on(&runtime, work);
            })?;
        Ok(Self {
            address,
            _running: running,
        })
    }
}

async fn accept<A, F>(listener: TcpListener, answer: A)
where
    A: Fn(Request<Incoming>) -> F + Clone + 'static,
    F: Future<Output = Answer> + 'static,
{
    loop {
        // The process has no free file descriptors. Clients wait in the listen queue.
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        tokio::task::spawn_local(converse(stream, answer.clone()));
    }
}

async fn converse<A, F>(stream: TcpStream, answer: A)
where
    A: Fn(Request<Incoming>) -> F + 'static,
    F: Future<Output = Answer> + 'static,
{
    // Ignore errors: the client may have closed the connection.
    let _ = stream.set_nodelay(true);
    let answer = service_fn(|request| {
        let answered = answer(request);
        async move { Ok::<_, Infallible>(answered.await) }
    });
    let _ = http1::Builder::new()
        .serve_connection(TokioIo::new(stream), answer)
        .await;
}
