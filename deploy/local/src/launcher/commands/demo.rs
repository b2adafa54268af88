//! What only the demo has: URLs on localhost, a mailbox, a payment sandbox, and no limits.

use deploy_api::{
    NO_REGION, ProcessKind,
    assistant::{PROFILE, PROFILES_FILE, profile},
};
use serde_json::json;

use super::{Nodes, Service, loopback::at, text};
use crate::{
    config::{
        secrets::Secrets,
        settings::variables::Variables,
        wiring::{Instance, Network, Port},
    },
    launcher::links::End,
};

/// Rate limit for each client of an edge (RATE:BURST). Here, all clients have the address
/// 127.0.0.1, so the limit must not apply.
const LOCAL_LIMIT: &str = "1000000:1000000";

const MAILBOX: &str = "mailbox";
const SANDBOX: &str = "payment-sandbox";

fn stand_in(name: &str, kind: ProcessKind) -> Instance {
    Instance {
        name: name.to_owned(),
        kind,
        region: NO_REGION.to_owned(),
    }
}

impl Nodes<'_> {
    fn local_url(&self, kind: ProcessKind, region: &str) -> anyhow::Result<String> {
        let instances = self.network.instances;
        let mut own = instances.of_kind(kind).filter(|of| of.region == region);
        let port = own.next().map(|own| instances.port(own, Port::Main));
        let port = port.transpose()?.unwrap_or_default();
        Ok(format!("http://localhost:{port}"))
    }

    fn reach_stand_in(
        &self,
        from: &Instance,
        name: &str,
        purpose: &str,
        port: u16,
    ) -> anyhow::Result<String> {
        let from = End::new(&from.name, &from.region);
        let to = End::new(name, NO_REGION);
        self.network.links.port(from, to, purpose, port).map(at)
    }

    pub(super) fn demo_variables(&self, of: &Instance) -> anyhow::Result<Variables> {
        let shop = self.local_url(ProcessKind::Edge, &of.region)?;
        let dashboard = self.local_url(ProcessKind::Admin, &of.region)?;
        Ok(match of.kind {
            ProcessKind::Orders => {
                let private = ("ALLOW_PRIVATE_WEBHOOKS", "true".to_owned());
                [vec![("SHOP_URL", shop), private], self.payments_of(of)?].concat()
            }
            ProcessKind::Accounts => vec![("SHOP_URL", shop), ("ADMIN_URL", dashboard)],
            ProcessKind::Admin => vec![("ADMIN_URL", dashboard)],
            ProcessKind::Edge => vec![
                ("SHOP_URL", shop),
                ("PLATFORM_PROFILES", self.platform_profiles()?),
                ("LIMIT_BROWSE", LOCAL_LIMIT.to_owned()),
                ("LIMIT_PERSONAL", LOCAL_LIMIT.to_owned()),
            ],
            ProcessKind::Notifications => {
                let (http, _, smtp) = self.mailbox;
                let smtp = self.reach_stand_in(of, MAILBOX, "smtp", smtp)?;
                let sms = self.reach_stand_in(of, MAILBOX, "", http)?;
                vec![
                    ("PUBLIC_URL", shop),
                    ("ADMIN_URL", dashboard),
                    ("SMTP_URL", format!("smtp://{smtp}")),
                    ("SMS_URL", format!("http://{sms}")),
                    ("SMS_ACCOUNT", "AClocal".to_owned()),
                    ("SMS_FROM", "+15005550006".to_owned()),
                    ("SMS_TOKEN", "local".to_owned()),
                    ("ALLOW_PRIVATE_WEBHOOKS", "true".to_owned()),
                ]
            }
            _ => Vec::new(),
        })
    }

    fn payments_of(&self, orders: &Instance) -> anyhow::Result<Variables> {
        let Some((port, _)) = self.payments else {
            return Ok(Vec::new());
        };
        let data = self.dir.data_of("");
        let sandbox = self.reach_stand_in(orders, SANDBOX, "", port)?;
        let secret = Secrets::webhook_secret(&data)?;
        Ok(vec![
            ("PAYMENTS", "stripe".to_owned()),
            ("PAYMENT_URL", format!("http://{sandbox}")),
            ("PAYMENT_KEY_FILE", text(&Secrets::payment_key(&data)?)),
            ("PAYMENT_WEBHOOK_SECRET_FILE", text(&secret)),
        ])
    }

    /// The path of the profiles of assistants that edges know without a fetch. What people have added
    /// to the file stays.
    fn platform_profiles(&self) -> anyhow::Result<String> {
        let file = self.dir.data_of(PROFILES_FILE);
        if !file.exists() {
            std::fs::create_dir_all(self.dir.data_of(""))?;
            std::fs::write(&file, format!("{:#}\n", json!({PROFILE: profile()})))?;
        }
        Ok(text(&file))
    }

    /// All regions share one mailbox.
    pub(super) fn mailbox(&self) -> Service {
        let (http, admin, smtp) = self.mailbox;
        let own = stand_in(MAILBOX, ProcessKind::Mailbox);
        let mut service = Service::listening(&own, MAILBOX, http, admin);
        service.flag("--region", NO_REGION);
        service.flag("--smtp-listen", &at(smtp));
        service
    }

    /// All regions share one provider. It sends each webhook to every region, and one `orders`
    /// handles it.
    pub(super) fn payment_sandbox(&self) -> anyhow::Result<Option<Service>> {
        let Some((http, admin)) = self.payments else {
            return Ok(None);
        };
        let data = self.dir.data_of(SANDBOX);
        std::fs::create_dir_all(&data)?;
        let own = stand_in(SANDBOX, ProcessKind::Payments);
        let mut webhooks = Vec::new();
        for edge in self.network.instances.of_kind(ProcessKind::Edge) {
            let edge = self.network.reach(&own, edge, Port::Main)?;
            webhooks.push(format!("http://{edge}/v1/payments/webhooks"));
        }
        let secret = Secrets::webhook_secret(&self.dir.data_of(""))?;
        let mut service = Service::listening(&own, "orders", http, admin);
        service.arguments.insert(0, SANDBOX.to_owned());
        service.flag("--file", &text(&data.join("payments.jsonl")));
        service.flag("--webhook", &webhooks.join(","));
        service.flag("--webhook-secret-file", &text(&secret));
        service.data_dir = Some(data);
        Ok(Some(service))
    }
}
