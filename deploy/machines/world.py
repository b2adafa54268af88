"""What a shop needs outside of its machines: DNS, a certificate authority, a mail server, a payment provider and a bucket."""

import json
import ssl
import urllib.request

from lab import SHARED, STATE, WORLD, Failure, Machine, eventually, run

DOMAINS = "shop.example admin.shop.example"
WEBHOOK_SECRET = "whsec_of_the_lab_0123456789"
ACME_ROOT = SHARED / "acme-root.pem"
BROWSER_ROOT = STATE / "browser-root.pem"
BUCKET_SECRET = "secret/of+the/lab"
BUCKET = f"https://shop:{BUCKET_SECRET}@s3.example:8333/shop"

# What the operator fills in. The payment provider may get plaintext only on the loopback interface, so each machine forwards that port.
SETTINGS = {
    "SMTP_URL": f"smtp://{WORLD.address}:2525?tls=none",
    "ACME_URL": f"https://{WORLD.address}:14000/dir",
    "ACME_CA": "tls/acme-root.pem",
    "PAYMENTS": "stripe",
    "STRIPE_SECRET_KEY": "sk_test_of_the_lab_0123456789",
    "ALLOW_TEST_PAYMENTS": "true",
    "STRIPE_WEBHOOK_SECRET": WEBHOOK_SECRET,
    "PAYMENT_URL": "http://127.0.0.1:4242",
    "BACKUP_BUCKET": "none",
}


def point_dns_to(machine: Machine) -> None:
    (SHARED / "hosts").write_text(f"127.0.0.1 localhost eu us ap world\n{machine.address} {DOMAINS}\n{WORLD.address} s3.example\n")


def will_edit(**settings: str) -> None:
    """Says what `sudoedit` does to the settings file."""
    lines = [f"sed -i '/^#*{name}=/d' \"$file\"; echo '{name}={value}' >>\"$file\"" for name, value in settings.items()]
    editor = SHARED / "edit"
    editor.write_text("\n".join(["#!/bin/sh -e", "for file; do :; done", *lines, ""]))
    editor.chmod(0o755)


def start() -> None:
    key = SHARED / "acme-root.key"
    names = f"-subj /CN=pebble -addext subjectAltName=IP:{WORLD.address},DNS:s3.example -addext basicConstraints=CA:false"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", *names.split(), "-keyout", key, "-out", ACME_ROOT)
    pebble = {
        "listenAddress": f"{WORLD.address}:14000",
        "managementListenAddress": f"{WORLD.address}:15000",
        "httpPort": 80,
        "tlsPort": 443,
        "certificate": "/lab/acme-root.pem",
        "privateKey": "/lab/acme-root.key",
    }
    (SHARED / "pebble.json").write_text(json.dumps({"pebble": pebble}))
    (SHARED / "webhook-secret").write_text(WEBHOOK_SECRET)
    WORLD.power_on()
    WORLD.wait()
    WORLD.run(f"""
        dpkg --install /lab/package/*.deb
        systemd-run --setenv PEBBLE_VA_NOSLEEP=1 --setenv PEBBLE_WFE_NONCEREJECT=0 pebble -config /lab/pebble.json
        systemd-run storefront mailbox --listen {WORLD.address}:8025 --smtp-listen {WORLD.address}:2525
    """)

    def save_root() -> None:
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ACME_ROOT))
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({}), trust).open(f"https://{WORLD.address}:15000/roots/0") as root:
                BROWSER_ROOT.write_bytes(root.read())
        except OSError as error:
            raise Failure(f"Pebble: {error}") from error

    eventually(save_root)
    # The provider reads the roots at its start, and needs them for its webhooks.
    trust_certificates(WORLD)
    WORLD.run(f"""
        systemd-run --unit provider storefront orders payment-sandbox --listen {WORLD.address}:4242 --file /root/payments.jsonl \\
            --webhook https://shop.example/v1/payments/webhooks --webhook-secret-file /lab/webhook-secret
    """)


def start_bucket() -> None:
    keys = [{"accessKey": "shop", "secretKey": BUCKET_SECRET}]
    shop = {"name": "shop", "credentials": keys, "actions": ["Read:shop", "Write:shop", "List:shop"]}
    (SHARED / "s3.json").write_text(json.dumps({"identities": [shop]}))
    WORLD.run(f"""
        systemctl stop bucket || true; rm -rf bucket; mkdir bucket
        systemd-run --unit bucket --collect /lab/seaweedfs/bin/weed server -ip={WORLD.address} -dir=/root/bucket -master.telemetry=false \\
            -master.volumeSizeLimitMB=256 -volume.max=40 -s3 -s3.config=/lab/s3.json -s3.port.iceberg=0 \\
            -s3.cert.file=/lab/acme-root.pem -s3.key.file=/lab/acme-root.key
    """)
    eventually(lambda: WORLD.run(f"curl --silent --fail --request POST http://{WORLD.address}:8888/buckets/shop/"))


def trust_certificates(machine: Machine) -> None:
    with machine.file("/etc/ssl/certs/ca-certificates.crt").open("a") as roots:
        roots.write(BROWSER_ROOT.read_text() + ACME_ROOT.read_text())


def new_provider_account() -> None:
    """The audit of a new shop would find the payments of the one before."""
    WORLD.run("rm -f payments.jsonl; systemctl restart provider")


def rent(*machines: Machine, is_replacement: bool = False) -> None:
    """Gives the operator empty machines, with the package in root's folder."""
    for machine in machines:
        machine.wipe()
        machine.folder.mkdir()
        if is_replacement:
            (machine.folder / "replacement").touch()
        machine.power_on()
    for machine in machines:
        machine.wait()
        trust_certificates(machine)
        units = machine.file("/etc/systemd/system")
        (units / "provider.socket").write_text("[Socket]\nListenStream=127.0.0.1:4242\n[Install]\nWantedBy=sockets.target\n")
        (units / "provider.service").write_text(f"[Service]\nExecStart=/usr/lib/systemd/systemd-socket-proxyd {WORLD.address}:4242\n")
        machine.run("ln -s /lab/package/*.deb .; systemctl enable --now provider.socket")


def add_files(machine: Machine) -> None:
    """The files beside the settings. Four machines share this one's cores, so an edge must tolerate more lag."""
    machine.run("install -D -m 644 /lab/acme-root.pem /etc/storefront/tls/acme-root.pem; echo MAX_LAG_MS=3000 >/etc/storefront/storefront.env")
