//! A real certificate authority for tests of ACME: Debian's Pebble.

use std::{
    fs,
    path::{Path, PathBuf},
};

use crate::{Client, TestServer};
use local_servers::{Packaged, ensure_packages, free_listener, guarded};

const PEBBLE: Packaged = Packaged {
    program: "/usr/bin/pebble",
    name: "Pebble",
    package: "pebble",
};

/// Pebble, and a name server that returns 127.0.0.1 for every name. Both end with this value.
#[derive(Debug)]
pub struct Pebble {
    pub directory_url: String,
    /// Serves the root of the certificates that Pebble issues.
    pub root_url: String,
    /// The certificate of both URLs.
    pub ca: PathBuf,
    name_server: Client,
    _servers: [TestServer; 2],
}

impl Pebble {
    /// Verifies domains at `http_port`, and issues certificates for `validity_s` seconds.
    ///
    /// # Panics
    /// If Pebble cannot be installed or started.
    #[allow(clippy::unwrap_used, reason = "a failure ends the test")]
    pub fn start(folder: &Path, http_port: u16, validity_s: u64) -> Self {
        ensure_packages(&[PEBBLE], |text| eprintln!("{text}")).unwrap();
        let listeners = [(); 4].map(|()| free_listener().unwrap());
        let [api, management, dns, dns_management] =
            listeners.map(|listener| listener.local_addr().unwrap());
        let [ca, key, config] = ["ca.pem", "ca.key", "pebble.json"].map(|name| folder.join(name));
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        fs::write(&ca, made.cert.pem()).unwrap();
        fs::write(&key, made.signing_key.serialize_pem()).unwrap();
        let settings = serde_json::json!({"pebble": {
            "listenAddress": api, "managementListenAddress": management, "httpPort": http_port, "tlsPort": 9,
            "certificate": ca, "privateKey": key, "certificateValidityPeriod": validity_s,
        }});
        fs::write(&config, settings.to_string()).unwrap();
        let mut names = guarded(Path::new("/usr/bin/pebble-challtestsrv"), None, "KILL");
        names.args(["-defaultIPv4", "127.0.0.1", "-dns01", &dns.to_string()]);
        names.args(["-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="]);
        names.args(["-management", &dns_management.to_string()]);
        let names = TestServer::start(names, dns_management.port(), &folder.join("names.log"));
        let mut pebble = guarded(Path::new(PEBBLE.program), None, "KILL");
        pebble.env("PEBBLE_VA_NOSLEEP", "1");
        pebble.args(["-dnsserver", &dns.to_string(), "-config"]);
        pebble.arg(config);
        let pebble = TestServer::start(pebble, api.port(), &folder.join("pebble.log"));
        Self {
            directory_url: format!("https://{api}/dir"),
            root_url: format!("https://{management}/roots/0"),
            ca,
            name_server: Client::new(dns_management),
            _servers: [names, pebble],
        }
    }

    /// Lets each lookup of the domain fail, or succeed again.
    pub async fn set_resolvable(&self, domain: &str, is_resolvable: bool) {
        let action = if is_resolvable { "clear" } else { "set" };
        let path = format!("/{action}-servfail");
        let host = serde_json::json!({"host": format!("{domain}.")});
        self.name_server.post(&path, host).await.expect(200);
    }
}
