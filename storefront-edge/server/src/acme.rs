//! Gets the certificates of the public port from an authority such as Let's Encrypt (ACME, RFC
//! 8555), and renews them.
//!
//! To verify a domain, the authority sends a request to its port 80, and any edge may receive it.
//! The expected response depends only on the account's key. All edges derive this key from the key
//! for guests' tokens, so each of them can respond.

mod authority;
mod certificate;
mod renewal;
mod twin;

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use axum::body::Body;
use bytes::Bytes;
use futures_util::future::join_all;
use http::{Request, Response, Uri};
use http_body_util::Full;
use p256::SecretKey;
use storefront_service::{jobs::Job, shared_listener};
use storefront_tls::PublicTls;
use tokio::time::Instant;
use tokio_rustls::rustls::{
    server::{ClientHello, ResolvesServerCert},
    sign::CertifiedKey,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    Clients, Handler, Peer, PublicCertificate, Settings, SimpleRequest,
    public_certificate::PLACEHOLDER_YEAR, serve,
};
use authority::Authority;
use certificate::Certificate;
use renewal::Renewal;
use twin::Twin;
pub use twin::TwinRedirect;

const CHALLENGES: &str = "/.well-known/acme-challenge/";

/// Longest pause between two passes. Meanwhile, the system clock or the files may change, or a
/// client may ask for the twin.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Limits of port 80. Browsers use it only for the first request.
const MAX_CONNECTIONS: usize = 10_000;
const STALL_LIMIT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, clap::Args)]
pub struct AcmeArgs {
    /// Domains of the shop, separated by commas. The edge gets a certificate for them from
    /// --acme-url, and renews it. By using this option, you agree to the terms of the authority
    #[arg(
        long,
        env = "ACME_DOMAINS",
        value_delimiter = ',',
        requires = "acme_folder",
        conflicts_with = "tls_cert"
    )]
    pub acme_domains: Vec<String>,
    /// Folder for the certificate and its private key. Keep it over restarts, because authorities
    /// limit the number of certificates
    #[arg(long, env = "ACME_FOLDER")]
    pub acme_folder: Option<PathBuf>,
    /// Directory URL of the certificate authority
    #[arg(
        long,
        env = "ACME_URL",
        default_value = "https://acme-v02.api.letsencrypt.org/directory"
    )]
    pub acme_url: String,
    /// CA certificates (PEM) for connections to the authority; default: those of the operating
    /// system
    #[arg(long, env = "ACME_CA")]
    pub acme_ca: Option<PathBuf>,
    /// Address for plaintext HTTP. The edge answers the authority there, and redirects browsers to
    /// HTTPS
    #[arg(long, env = "ACME_LISTEN", default_value = "0.0.0.0:80")]
    pub acme_listen: SocketAddr,
}

pub struct Acme {
    args: AcmeArgs,
    account_key: SecretKey,
    thumbprint: String,
    /// Contains a private key and one certificate chain for all domains.
    pub file: PathBuf,
    /// That of the first domain comes first.
    certificates: Arc<[Certificate]>,
    twin: Option<Arc<Twin>>,
}

/// Makes sure that the file has a certificate, if only an expired one.
fn ensure_placeholder(file: &Path, domains: &[String]) -> anyhow::Result<()> {
    if PublicTls::open(file, file).is_ok() {
        return Ok(());
    }
    let mut params = rcgen::CertificateParams::new(domains.to_vec())?;
    params.not_after = rcgen::date_time_ymd(PLACEHOLDER_YEAR, 1, 1);
    let key = authority::new_key()?;
    let pem = key.serialize_pem() + &params.self_signed(&key)?.pem();
    certificate::store(file, &pem).with_context(|| file.display().to_string())
}

impl Acme {
    /// Keeps one certificate for all domains in [`Self::file`]. Returns `None` if the command line
    /// has no domains. Without a certificate, the edge begins with an expired one.
    pub fn open(args: &AcmeArgs, guest_key: &Path) -> anyhow::Result<Option<Arc<Self>>> {
        let groups = vec![args.acme_domains.clone()];
        Self::open_groups(args, guest_key, groups, None)
    }

    /// Like [`Self::open`], but each domain gets a certificate of its own, so that it depends on no
    /// other DNS record. So does the `www` twin of the shop's domain. [`Self::file`] serves until it
    /// is due, and is not renewed, so the server needs [`Self::select_by_name`].
    pub fn open_by_name(
        args: &AcmeArgs,
        guest_key: &Path,
        shop_url: Option<&str>,
    ) -> anyhow::Result<Option<Arc<Self>>> {
        let groups = args.acme_domains.chunks(1).map(<[String]>::to_vec);
        let twin = Twin::of(shop_url, &args.acme_domains);
        Self::open_groups(args, guest_key, groups.collect(), twin)
    }

    /// Each group of domains shares a certificate.
    fn open_groups(
        args: &AcmeArgs,
        guest_key: &Path,
        groups: Vec<Vec<String>>,
        twin: Option<Twin>,
    ) -> anyhow::Result<Option<Arc<Self>>> {
        let Some(folder) = args
            .acme_folder
            .as_ref()
            .filter(|_| !args.acme_domains.is_empty())
        else {
            return Ok(None);
        };
        let secret = fs::read(guest_key).with_context(|| guest_key.display().to_string())?;
        let seed = blake3::derive_key("storefront-edge 2026 key of the ACME account", &secret);
        let account_key = SecretKey::from_slice(&seed)
            .context("cannot derive a key for the certificate authority")?;
        fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
        let file = certificate::file_of(folder, &args.acme_domains);
        ensure_placeholder(&file, &args.acme_domains)?;
        let mut certificates = Vec::new();
        for names in groups {
            certificates.push(Certificate::open(folder, names, Some(file.as_path())));
        }
        if let Some(twin) = &twin {
            certificates.push(Certificate::open(folder, vec![twin.name.clone()], None));
        }
        Ok(Some(Arc::new(Self {
            args: args.clone(),
            thumbprint: authority::thumbprint(&account_key),
            account_key,
            file,
            certificates: certificates.into(),
            twin: twin.map(Arc::new),
        })))
    }

    /// Lets a port with TLS present the certificate of the name that the client asks for (SNI).
    pub fn select_by_name(&self, settings: &mut Settings, shop_url: Option<&str>) {
        let Some(tls) = &mut settings.tls else { return };
        let by_name = Arc::new(ByName {
            certificates: self.certificates.clone(),
            twin: self.twin.clone(),
        });
        Arc::make_mut(tls).cert_resolver = by_name.clone();
        let url = shop_url.and_then(|url| url.parse::<Uri>().ok());
        settings.certificate = Some(PublicCertificate::new(move || {
            by_name.key_for(url.as_ref().and_then(Uri::host).unwrap_or_default())
        }));
    }

    /// Without `acme`, the handler gets all requests.
    pub fn redirect_twin<H>(acme: Option<&Self>, handler: H) -> TwinRedirect<H> {
        let twin = acme.and_then(|acme| acme.twin.clone());
        TwinRedirect { twin, handler }
    }

    /// Renews each certificate whenever it is due. Never ends.
    pub async fn renew(self: Arc<Self>, job: Job) {
        let mut renewals = Vec::new();
        for certificate in self.certificates.iter() {
            renewals.push(Renewal::new(certificate, self.twin.as_deref()));
        }
        let mut is_run_now = false;
        loop {
            let ca = self.args.acme_ca.as_deref();
            let authority = Authority::new(&self.args.acme_url, ca, &self.account_key);
            let mut runs = Vec::new();
            for renewal in &mut renewals {
                runs.push(renewal.run(&authority, is_run_now));
            }
            join_all(runs).await;
            drop(authority);
            let pause = end_pass(&renewals, &job);
            let began = Instant::now();
            job.pause(pause).await;
            // Nothing else ends a pause early.
            is_run_now = began.elapsed() < pause;
        }
    }

    /// Serves port 80 until `shutdown`.
    pub fn serve_plaintext(
        self: Arc<Self>,
        clients: Arc<Clients>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<impl Future<Output = anyhow::Result<()>>> {
        let address = self.args.acme_listen;
        let listener = shared_listener(address)
            .with_context(|| format!("cannot listen on {address}; choose another --acme-listen"))?;
        let settings = Settings {
            name: "http",
            threads: 1,
            max_connections: MAX_CONNECTIONS,
            clients,
            stall_limit: STALL_LIMIT,
            work: TaskTracker::new(),
            tls: None,
            certificate: None,
        };
        Ok(serve(
            settings,
            listener,
            move || Plaintext(self.clone()),
            shutdown,
        ))
    }

    /// Proves that the edge serves the domain, or redirects to HTTPS.
    fn respond<B>(&self, request: &Request<B>) -> Response<Full<Bytes>> {
        if let Some(token) = request.uri().path().strip_prefix(CHALLENGES) {
            return Response::new(Full::from(format!("{token}.{}", self.thumbprint)));
        }
        if let Some(response) = self.twin.as_ref().and_then(|twin| twin.respond(request)) {
            return response;
        }
        let requested = twin::domain_of(request);
        let domains = &self.args.acme_domains;
        let domain = domains
            .iter()
            .find(|domain| domain.eq_ignore_ascii_case(requested))
            .or(domains.first());
        twin::redirect(domain.map_or("", String::as_str), request.uri())
    }
}

/// Reports the result of a pass, and returns the pause until the next one.
fn end_pass(renewals: &[Renewal<'_>], job: &Job) -> Duration {
    let errors: Vec<&str> = renewals.iter().filter_map(Renewal::error).collect();
    if errors.is_empty() {
        job.succeeded();
    } else {
        job.failed(errors.join("; "));
    }
    let waits = renewals.iter().map(Renewal::time_to_order);
    waits.fold(CHECK_INTERVAL, Duration::min)
}

/// A client that asks for no name, or for one without a certificate, gets that of the first domain.
#[derive(Debug)]
struct ByName {
    certificates: Arc<[Certificate]>,
    twin: Option<Arc<Twin>>,
}

impl ByName {
    fn key_for(&self, name: &str) -> Option<Arc<CertifiedKey>> {
        let own = self.certificates.iter().find(|own| own.covers(name));
        own.and_then(Certificate::key)
            .or_else(|| self.certificates.first()?.key())
    }
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let name = hello.server_name().unwrap_or_default();
        if let Some(twin) = &self.twin {
            twin.note_request(name);
        }
        self.key_for(name)
    }
}

/// Responds on port 80.
struct Plaintext(Arc<Acme>);

impl Handler for Plaintext {
    type Body = Full<Bytes>;

    fn write_cached(&self, _: &SimpleRequest<'_>, _: &mut Vec<u8>) -> Option<Bytes> {
        None
    }

    fn cached<B>(&self, request: &Request<B>) -> Option<Response<Full<Bytes>>> {
        Some(self.0.respond(request))
    }

    async fn handle(&self, request: Request<Body>, _: Peer) -> Response<Full<Bytes>> {
        self.0.respond(&request)
    }
}
