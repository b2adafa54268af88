#!/usr/bin/env python3
"""Renders the chart as each region and profile needs it, and validates the result strictly.

    pip install -r requirements.txt && python3 check.py
"""

import ipaddress
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator

import helm_python
import kubernetes_validate
import yaml

CHART = pathlib.Path(__file__).parent
# The oldest version that Chart.yaml allows, and a new one.
KUBERNETES = ["1.30", "1.37"]
# Secrets of the script `secrets`, and those that docs/operate/kubernetes.md lists.
SECRETS = re.compile(r"(token|guest|shopper|staff)-keys|database-\w+|redis|admin-token|shop-secret|patroni|storefront-ca|smtp|stripe|(edge|admin)-tls|clusters")
EVERYTHING = {"kafka": {"create": True, "consumerNamespaces": ["reports"]}, "ingress": {"enabled": True}, "backup": {"enabled": True}, "seed": {"enabled": True}}
TLS = {"TLS_CERT": "/secrets/edge-tls/tls.crt", "TLS_KEY": "/secrets/edge-tls/tls.key"}
MANAGED = {
    "services": {"edge": {"type": "LoadBalancer", "secrets": ["edge-tls"], "environment": TLS}},
    "postgres": {"create": False, "host": "postgres.example.com", "options": "sslmode=verify-full"},
    "redis": {"create": False, "url": "rediss://:$(REDIS_PASSWORD)@redis.example.com:6379"},
    "kafka": {"brokers": ["kafka.example.com:9092"]},
    "pictures": {"url": "s3://shop-pictures/pictures"},
    "certificates": {"issuer": {"kind": "ClusterIssuer", "name": "company"}},
    "backup": {"enabled": True, "secrets": ["database-ca"]},
}
# Connections to PostgreSQL that a pod of each service may keep open.
CONNECTIONS = {"orders": 28, "accounts": 16, "catalog": 8, "notifications": 4}
# Where an ingress controller runs on K3s, in a network of Docker, and on EKS with the network of eksctl.
PROXIES = ["10.42.0.5", "172.17.0.5", "192.168.30.5"]
DRILLS = {"drills": {"enabled": True, "allowFaults": True}}
OWN_SHOP = {"payments": {"provider": "stripe", "capture": "shipment"}, "mail": {"from": "hello@shop.example"}}
OWN_SETTINGS = {
    "orders PAYMENTS": "stripe",
    "orders CAPTURE": "shipment",
    "orders PAYMENT_KEY_FILE": "/secrets/stripe/key",
    "orders /secrets/stripe": True,
    "notifications MAIL_FROM": "hello@shop.example",
}
# The name of a region, and addresses as it sees them.
REGIONAL = {"BACKUPS_STAY_LOCAL", "REGION", "ACCOUNTS", "CATALOG", "DASHBOARDS", "EDGES", "INVENTORY", "NOTIFICATIONS", "ORDERS", "BESIDE_DATABASE", "DATABASE_URL", "PURGE_REDIS", "REQUIRE_COUNTRY"}
VARIANTS = {
    "defaults": [],
    "everything": [EVERYTHING],
    "managed servers": [MANAGED],
    "five million orders": ["five-million-orders.yaml"],
    "K3s": ["k3s.yaml"],
    "without certificates": ["k3s.yaml", {"certificates": {"enabled": False}}],
    "own certificates": [{"certificates": {"create": False}}],
    "own shop": [OWN_SHOP, {"services": {"orders": {"secrets": ["stripe"]}}}],
    "own mail server": ["k3s.yaml", {"services": {"mailbox": {"replicas": 0}}}],
    "region eu": ["regions/all.yaml", "regions/eu.yaml"],
    "region us": ["regions/all.yaml", "regions/us.yaml"],
    "region ap": ["regions/all.yaml", "regions/ap.yaml"],
    "standby, eu": ["regions/all.yaml", "regions/eu.yaml", "regions/standby.yaml"],
    "standby, us": ["regions/all.yaml", "regions/us.yaml", "regions/standby.yaml"],
    "standby, ap": ["regions/all.yaml", "regions/ap.yaml", "regions/standby.yaml"],
    "three regions in one cluster": ["k3s.yaml", "regions/all.yaml", "regions/us.yaml", "regions/one-cluster.yaml"],
    "watch": ["k3s.yaml", {"certificates": {"enabled": False}, "drills": {"enabled": True, "schedule": "0 3 * * *", "reports": "reports"}}],
    "drills": [DRILLS, {"drills": {"experiment": "[experiment]\nname = 'own'\n"}}],
    "drills in three clusters": ["regions/all.yaml", "regions/eu.yaml", "regions/standby.yaml", DRILLS, {"drills": {"kubeconfig": "clusters"}}],
}


def merge(base, changes):
    """Merges values as Helm does: maps by key, and everything else as a whole."""
    for key, value in changes.items():
        both = isinstance(value, dict) and isinstance(base.get(key), dict)
        base[key] = merge(base[key], value) if both else value
    return base


def render(chart, sources):
    values = {}
    for source in sources:
        source = yaml.safe_load((CHART / source).read_text()) if isinstance(source, str) else source
        # Without a copy, services that share a YAML anchor would share their changes too.
        merge(values, json.loads(json.dumps(source)))
    chart.validate_schema(values)
    rendered = chart.render(values, name="shop", namespace="shop-eu")
    manifests = [text for name, text in rendered.items() if not name.endswith("NOTES.txt")]
    return [resource for text in manifests for resource in yaml.safe_load_all(text) if resource]


def missing_names(resources):
    """Returns host names without a service, secrets that neither the chart nor the script `secrets` creates, and autoscalers without a deployment."""
    text = yaml.safe_dump(resources, width=100_000)
    services = {resource["metadata"]["name"] for resource in resources if resource["kind"] == "Service"}
    # CloudNativePG creates the first one. The second one is in addresses for browsers.
    services |= {"postgres-rw", "localhost"}
    hosts = set(re.findall(r"[=,@/ ]([a-z][a-z0-9-]*):\d{4}\b", text))
    certificates = {resource["spec"]["secretName"] for resource in resources if resource["kind"] == "Certificate"}
    secrets = set(re.findall(r"secretName: (\S+)|secretKeyRef:\n +key: \S+\n +name: (\S+)", text))
    secrets = {name for pair in secrets for name in pair if name} - certificates
    # Without cert-manager, the operator creates the certificates, too.
    secrets = {name for name in secrets if certificates or not name.startswith("certificate-")}
    names = lambda kind: {resource["metadata"]["name"] for resource in resources if resource["kind"] == kind}
    scaled = names("HorizontalPodAutoscaler") - names("Deployment")
    return sorted(hosts - services) + sorted(name for name in secrets if not SECRETS.fullmatch(name)) + sorted(scaled)


def later_failures(resources):
    """Returns what Kubernetes accepts, and what then fails in operation."""
    resources = list(resources)
    of_kind = lambda kind: {resource["metadata"]["name"]: resource["spec"] for resource in resources if resource["kind"] == kind}
    scalers = of_kind("HorizontalPodAutoscaler")
    for name, spec in of_kind("Deployment").items():
        if name not in ("postgres-rw", "toolbox") and ("replicas" in spec or name not in scalers):
            yield f"an upgrade could stop most pods of {name}, because not only the autoscaler sets their number"
    if "edge" in of_kind("Deployment"):
        edge = {variable["name"]: variable.get("value") for variable in of_kind("Deployment")["edge"]["template"]["spec"]["containers"][0]["env"]}
        database = edge.get("DATABASE_REGION", edge["REGION"])
        beside = [address for name in ("ACCOUNTS", "CATALOG", "NOTIFICATIONS") for address in edge[name].split(",") if f".shop-{database}." in address]
        if edge.get("BESIDE_DATABASE", "") != ",".join(beside):
            yield "the edge does not know the services beside PostgreSQL"
    # Only a shop with three regions exports its services.
    regions = 3 if any(resource["kind"] == "ServiceExport" for resource in resources) else 1
    for cluster in of_kind("Cluster").values():
        needed = regions * sum(CONNECTIONS.get(name, 0) * spec["maxReplicas"] for name, spec in scalers.items())
        if needed > int(cluster["postgresql"]["parameters"]["max_connections"]):
            yield f"PostgreSQL accepts fewer than {needed} connections"
        if cluster.get("smartShutdownTimeout", 180) > 5:
            yield "a restart of PostgreSQL waits for connections that the services never close"
    for name, ingress in ((resource["metadata"]["name"], resource) for resource in resources if resource["kind"] == "Ingress"):
        if "nginx.ingress.kubernetes.io/proxy-body-size" not in ingress["metadata"].get("annotations", {}):
            yield f"ingress-nginx refuses uploads above 1 MB to {name}"
    for job in of_kind("CronJob").values():
        for container in job["jobTemplate"]["spec"]["template"]["spec"].get("initContainers", []):
            checks = "sslmode=verify" in str(container["command"])
            if checks != any(variable["name"] == "PGSSLROOTCERT" for variable in container["env"]):
                yield f"the backup cannot connect to the database {container['name']}"
    for name, pod in of_kind("Pod").items():
        if sum("persistentVolumeClaim" in volume for volume in pod.get("volumes") or []) > 1:
            yield f"the volumes of the pod {name} can be in different zones"


def drill_failures(resources: list[dict]) -> Iterator[str]:
    """Compares the site file with the pods and services of this region. A shop without faults must grant no permissions."""
    named = {(resource["kind"], resource["metadata"]["name"]): resource for resource in resources}
    site = tomllib.loads(named["ConfigMap", "site"]["data"]["site.toml"]) if ("ConfigMap", "site") in named else {}
    if ("driver" in site) != any(kind == "Role" for kind, _ in named):
        yield "the permissions of drills do not match their driver"
    pods = [resource["spec"]["template"] for resource in resources if resource["kind"] in ("Deployment", "StatefulSet")]
    for process in site.get("process", []):
        variables = process["vars"]
        if variables["NAMESPACE"] != "shop-eu":
            continue
        labels = dict(label.split("=") for label in variables["SELECTOR"].split(",") if "pod-index" not in label)
        found = [pod["spec"] for pod in pods if labels.items() <= pod["metadata"]["labels"].items()]
        if len(found) != 1 or found[0].get("shareProcessNamespace", False) != ("driver" in site):
            yield f"a drill cannot break {process['kind']}"
        yield from (f"the site file names the missing service {name}" for name in variables["SERVICES"].split() if ("Service", name) not in named)


def waits_for_the_network(container):
    """Runs the command of a container with an `inventoryctl` that reaches no node at first, as in a new pod behind network policies."""
    with tempfile.TemporaryDirectory() as folder:
        script = container["command"][-1].replace("/backup", folder)
        late = "sleep() { waited=$((waited + $1)); }; inventoryctl() { test $waited -ge 10; }; waited=0"
        return subprocess.run([*container["command"][:-1], f"{late}\n{script}"], check=False).returncode == 0


def network_failures(resources):
    specs = {(resource["kind"], resource["metadata"]["name"]): resource.get("spec") for resource in resources}

    def variable(kind, name, wanted):
        variables = specs[kind, name]["template"]["spec"]["containers"][0]["env"]
        return next(variable["value"] for variable in variables if variable["name"] == wanted)

    if not waits_for_the_network(specs["Pod", "test-shop"]["containers"][0]):
        yield "`helm test` fails where network policies admit a new pod late"
    if not waits_for_the_network(specs["CronJob", "backup"]["jobTemplate"]["spec"]["template"]["spec"]["initContainers"][0]):
        yield "the backup fails where network policies admit a new pod late"
    trusted = [ipaddress.ip_network(network) for network in variable("Deployment", "edge", "TRUSTED_PROXIES").split(",")]
    for proxy in PROXIES:
        if not any(ipaddress.ip_address(proxy) in network for network in trusted):
            yield f"all shoppers behind an ingress at {proxy} share one limit"
    if "kafka.shop-eu.svc:" not in variable("StatefulSet", "kafka", "KAFKA_ADVERTISED_LISTENERS"):
        yield "other namespaces cannot resolve the name that Kafka tells them"
    if {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "reports"}}} not in specs["NetworkPolicy", "kafka"]["ingress"][0]["from"]:
        yield "the network policy keeps the consumers from Kafka"


def access_failures(chart: helm_python.Chart) -> Iterator[str]:
    def container(name: str, sources: list) -> dict:
        workloads = (resource for resource in render(chart, sources) if resource["kind"] in ("Deployment", "StatefulSet"))
        return next(resource for resource in workloads if resource["metadata"]["name"] == name)["spec"]["template"]["spec"]["containers"][0]

    def proxies(name: str, *sources: dict) -> str | None:
        return next((variable["value"] for variable in container(name, list(sources))["env"] if variable["name"] == "TRUSTED_PROXIES"), None)

    if proxies("edge", MANAGED) is not None:
        yield "clients of a load balancer that passes TLS through can choose their address"
    if proxies("edge", MANAGED, {"network": {"trustedProxies": ["203.0.113.0/24"]}}) != "203.0.113.0/24":
        yield "the edge does not trust a CDN"
    if not proxies("edge", MANAGED, {"ingress": {"enabled": True}}) or not proxies("admin", MANAGED):
        yield "all clients behind an ingress share one address"
    if "--client-cert-allowed-hostname=postgres" not in container("etcd", VARIANTS["standby, eu"])["command"]:
        yield "etcd accepts the certificates of the services"


def upgrade(ready, digest="", **inventory):
    """Renders an upgrade that finds an inventory with `ready` of three nodes. Returns the digest of its pods, or `None` if the chart refuses.

    Without a cluster, `lookup` finds nothing. So a copy of the chart has its answer.
    """
    found = {"metadata": {"annotations": {"storefront/pod-digest": digest}}, "spec": {"replicas": 3}, "status": {"readyReplicas": ready}}
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(shutil.copytree(CHART, f"{folder}/chart"))
        template = copy / "templates/inventory.yaml"
        text, answers = re.subn(r'lookup "apps/v1" "StatefulSet" \S+ "inventory"', lambda _: f"fromJson `{json.dumps(found)}`", template.read_text())
        assert answers == 1, "the chart does not look for the inventory"
        template.write_text(text)
        try:
            resources = render(helm_python.Chart.load(str(copy)), [{"inventory": inventory}])
        except helm_python.HelmRenderError:
            return None
    sets = (resource["metadata"] for resource in resources if resource["kind"] == "StatefulSet")
    return next(metadata["annotations"]["storefront/pod-digest"] for metadata in sets if metadata["name"] == "inventory")


def upgrade_failures():
    digest = upgrade(3)
    if not digest:
        yield "an upgrade fails although all inventory nodes are ready"
    if upgrade(2):
        yield "an upgrade stops a second node of the inventory"
    if not upgrade(2, digest, bootstrap=False, nodes={"eu": [1, 4, 3]}):
        yield "nobody can replace a lost node of the inventory, although that restarts no other one"
    if not upgrade(2, upgradeWithoutNode=True):
        yield "an upgrade that the operator wants fails while a node is down"


def guard_failures(resources: list[dict]) -> Iterator[str]:
    """Runs the init container of `orders`. Its check exits with `code` until the inventory is upgraded, a minute later."""
    [orders] = (resource for resource in resources if (resource["kind"], resource["metadata"]["name"]) == ("Deployment", "orders"))
    [guard] = orders["spec"]["template"]["spec"]["initContainers"]
    *shell, script = guard["command"]
    cases = [
        ("on an upgraded inventory, or one without a leader", 0, "true", False),
        ("on an older inventory", 4, "true", True),
        ("on an older inventory, while no other pod sells", 4, "false", False),
        ("if the check itself fails", 2, "true", False),
    ]
    for case, code, another_pod, waits in cases:
        stubs = f"waited=0; sleep() {{ waited=$((waited + $1)); }}; orders() {{ test $waited -ge 60 || return {code}; }}; timeout() {{ {another_pod}; }}"
        done = subprocess.run([*shell, f"{stubs}\n{script}\necho $? $waited"], capture_output=True, text=True, check=False)
        if done.stdout.split() != ["0", "60" if waits else "0"]:
            yield f"a new pod of `orders` must {'wait' if waits else 'start at once'} {case}"


def documented_regions():
    """Yields the value files of all three regions, for each command of the guides that installs them."""
    for page in (CHART / "../../docs/operate").glob("*.md"):
        for command in re.findall(r"helm .*install shop deploy/helm.*", page.read_text().replace("\\\n", "")):
            files = re.findall(r"-f deploy/helm/(\S+)", command)
            if any("$" in file for file in files):
                yield [[re.sub(r"\$\w+", region, file) for file in files] for region in ("eu", "us", "ap")]


def shop_settings(resources):
    """Returns the variables of each service that do not depend on the region, and the secrets that `orders` mounts."""
    pods = {resource["metadata"]["name"]: resource["spec"]["template"]["spec"] for resource in resources if resource["kind"] == "Deployment"}
    variables = ((name, variable) for name in ("edge", "orders", "catalog", "accounts", "notifications", "admin") for variable in pods[name]["containers"][0]["env"])
    settings = {f"{name} {variable['name']}": variable.get("value", variable.get("valueFrom")) for name, variable in variables if variable["name"] not in REGIONAL}
    return settings | {f"orders {mount['mountPath']}": True for mount in pods["orders"]["containers"][0]["volumeMounts"]}


def setting_failures(chart):
    """What an operator writes into regions/all.yaml must reach all regions."""
    shared = merge(yaml.safe_load((CHART / "regions/all.yaml").read_text()), OWN_SHOP)
    commands = list(documented_regions())
    if len(commands) < 3:
        yield "the guides no longer have their commands for three regions"
    for regions in commands:
        first, *others = (shop_settings(render(chart, [shared if file == "regions/all.yaml" else file for file in files])) for files in regions)
        yield from (f"{regions[0]}: {name} is not {value}" for name, value in OWN_SETTINGS.items() if first.get(name) != value)
        for other in others:
            yield from (f"{regions[0]}: the regions differ in {name}" for name in first | other if first.get(name) != other.get(name))
    # An operator may set the variables directly.
    earlier = {"services": {"orders": {"secrets": ["stripe"], "environment": {"PAYMENTS": "stripe"}}}}
    if shop_settings(render(chart, ["regions/all.yaml", "regions/us.yaml", earlier]))["orders PAYMENTS"] != "stripe":
        yield "the chart overrides the variables of `orders`"


def is_refused(volumes: list[str], has_cnpg: bool, values: dict[str, object]) -> bool:
    """Renders the chart for a namespace with these volumes."""
    claims = {"items": [{"metadata": {"name": name}} for name in volumes]}
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(shutil.copytree(CHART, f"{folder}/chart"))
        template = copy / "templates/stores.yaml"
        text = re.sub(r'lookup "v1" \S+ \S+ ""', lambda _: f"fromJson `{json.dumps(claims)}`", template.read_text())
        template.write_text(re.sub(r"(\$has_cnpg :=) .* }}", rf"\1 {json.dumps(has_cnpg)} }}}}", text))
        try:
            render(helm_python.Chart.load(str(copy)), [values])
        except helm_python.HelmRenderError as error:
            assert "this namespace has" in str(error), error
            return True
    return False


def store_failures() -> list[str]:
    inventory, server, etcd = "data-inventory-1", "data-postgres-0", "data-etcd-0"
    patroni: dict[str, object] = {"regions": [{"name": "eu", "domain": "shop-eu.svc"}], "postgres": {"patroni": {"regions": ["eu"]}}}
    cases: list[tuple[str, list[str], bool, dict[str, object], bool]] = [
        ("an upgrade", [inventory], True, {}, False),
        ("an upgrade with Patroni", [inventory, server, etcd], False, patroni, False),
        ("an upgrade with a managed PostgreSQL", [inventory], False, {"postgres": {"create": False}}, False),
        ("a lost database", [inventory], False, {}, True),
        ("a restore of the database", [inventory], False, {"postgres": {"startEmpty": True}}, False),
        ("a switch from Patroni", [inventory, server, etcd], False, {}, True),
        ("a switch to Patroni", [inventory], False, patroni, True),
        ("a lost server of Patroni", [inventory, etcd], False, patroni, False),
        ("a lost inventory", [], True, {}, True),
        ("a lost inventory with Patroni", [server, etcd], False, patroni, True),
        ("a restore of the inventory", [], True, {"inventory": {"bootstrap": False}}, False),
    ]
    return [
        f"the chart {'accepts' if refused else 'refuses'} {case}"
        for case, volumes, has_cnpg, values, refused in cases
        if is_refused(volumes, has_cnpg, values) != refused
    ]


def voter_failures(chart: helm_python.Chart) -> Iterator[str]:
    for variant, sources in VARIANTS.items():
        [inventory] = (resource for resource in render(chart, sources) if (resource["kind"], resource["metadata"]["name"]) == ("StatefulSet", "inventory"))
        rules = {rule["topologyKey"]: rule["whenUnsatisfiable"] for rule in inventory["spec"]["template"]["spec"]["topologySpreadConstraints"]}
        if rules["kubernetes.io/hostname"] != "DoNotSchedule":
            yield f"{variant}: a drain can leave two voters on one machine"


def main():
    findings = helm_python.lint(str(CHART))["messages"]
    # 1 is a hint, such as the missing icon.
    errors = [f"lint: {finding['path']}: {finding['error']}" for finding in findings if finding["severity"] > 1]
    custom, checked = set(), 0
    chart = helm_python.Chart.load(str(CHART))
    errors += upgrade_failures()
    errors += guard_failures(render(chart, []))
    errors += store_failures()
    errors += setting_failures(chart)
    errors += voter_failures(chart)
    errors += access_failures(chart)
    errors += network_failures(render(chart, [EVERYTHING]))
    errors += later_failures(yaml.safe_load_all((CHART / "restore.yaml").read_text()))
    for variant, sources in VARIANTS.items():
        resources = render(chart, sources)
        errors += [f"{variant}: {name} does not exist" for name in missing_names(resources)]
        errors += [f"{variant}: {failure}" for failure in later_failures(resources)]
        errors += [f"{variant}: {failure}" for failure in drill_failures(resources)]
        for resource in resources:
            name = f"{variant}: {resource['kind']} {resource['metadata']['name']}"
            for version in KUBERNETES:
                try:
                    kubernetes_validate.validate(resource, version, strict=True)
                    checked += 1
                except kubernetes_validate.SchemaNotFoundError:
                    custom.add(f"{resource['apiVersion']} {resource['kind']}")
                except kubernetes_validate.ValidationError as error:
                    errors.append(f"{name}, Kubernetes {version}: {error.message}")
    for file in CHART.glob("chaos/*.yaml"):
        custom |= {f"{resource['apiVersion']} {resource['kind']}" for resource in yaml.safe_load_all(file.read_text())}
    print(f"{checked} checks of {len(VARIANTS)} variants")
    print("not checked, because only the operators have the schemas:", ", ".join(sorted(custom)))
    print("\n".join(errors), file=sys.stderr)
    return bool(errors)


if __name__ == "__main__":
    sys.exit(main())
