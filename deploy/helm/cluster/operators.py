"""Stands in for cert-manager, CloudNativePG and the policies of a network plugin, which exist only as images in registries."""

import base64
import re
import string
import tempfile
import time
import traceback
from pathlib import Path

from commands import Failure, Resource, apply, expect, resources, shell

HERE = Path(__file__).parent
# A new pod is shut out for up to this long, as with kube-router in K3s.
ROUND_S = 2


def secret(namespace: str, name: str, key: str) -> str:
    found = resources(f"api/v1/namespaces/{namespace}/secrets?fieldSelector=metadata.name={name}")
    return base64.b64decode(found[0]["data"][key]).decode()


def issue_certificate(namespace: str, spec: Resource) -> None:
    issuers = {issuer["metadata"]["name"]: issuer for issuer in resources(f"apis/cert-manager.io/v1/namespaces/{namespace}/issuers")}
    authority = issuers[spec["issuerRef"]["name"]]["spec"]["ca"]["secretName"]
    usages = ",".join(usage.replace(" auth", "Auth") for usage in spec["usages"] if usage.endswith(" auth"))
    kinds = {"URI": "uris", "DNS": "dnsNames", "IP": "ipAddresses"}
    names = ",".join(f"{kind}:{name}" for kind, field in kinds.items() for name in spec.get(field, []))
    with tempfile.TemporaryDirectory() as folder:
        for kind in "crt", "key":
            Path(folder, f"ca.{kind}").write_text(secret(namespace, authority, f"tls.{kind}"))
        shell(f"""cd {folder}
            openssl req -x509 -CA ca.crt -CAkey ca.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout tls.key -out tls.crt \
                -subj /CN={spec["commonName"]} -addext subjectAltName={names} \
                -addext extendedKeyUsage={usages} -addext basicConstraints=CA:FALSE""")
        files = {name: Path(folder, name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")}
    apply(f"api/v1/namespaces/{namespace}/secrets", {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": spec["secretName"]}, "stringData": files})


def start_postgres(namespace: str, spec: Resource) -> None:
    image = re.findall(r"image: (postgres:.*)", (HERE.parent / "values.yaml").read_text())[0]
    manifest = string.Template((HERE / "postgres.yaml").read_text()).safe_substitute(spec["postgresql"]["parameters"], image=image)
    shell(f"kubectl apply -n {namespace} -f -", manifest)
    shell(f"kubectl patch -n {namespace} cluster postgres --type=merge --patch-file=/dev/stdin", "status: {currentPrimary: postgres-0}")


def create_database(namespace: str, spec: Resource) -> None:
    servers = resources(f"apis/apps/v1/namespaces/{namespace}/statefulsets?fieldSelector=metadata.name=postgres")
    expect(servers[0]["status"].get("readyReplicas"), "PostgreSQL is not ready yet")
    cluster = resources(f"apis/postgresql.cnpg.io/v1/namespaces/{namespace}/clusters")[0]
    role = {role["name"]: role for role in cluster["spec"]["managed"]["roles"]}[spec["owner"]]
    password = secret(namespace, role["passwordSecret"]["name"], "password")
    statements = f"create role {role['name']} login password '{password}'; create database {spec['name']} owner {role['name']};"
    shell(f"kubectl exec -i -n {namespace} postgres-0 -- psql --set=ON_ERROR_STOP=1", statements)


def matches(selector: Resource, resource: Resource) -> bool:
    """Knows the selectors that the chart uses, and fails at others."""
    wanted = {key: [value] for key, value in selector.get("matchLabels", {}).items()}
    wanted |= {rule["key"]: {"In": rule["values"]}[rule["operator"]] for rule in selector.get("matchExpressions", [])}
    return all(resource["metadata"].get("labels", {}).get(key) in values for key, values in wanted.items())


def firewall() -> str:
    """Translates the network policies into rules of nftables."""
    namespaces = resources("api/v1/namespaces")
    pods = resources("api/v1/pods?fieldSelector=status.phase!=Succeeded,status.phase!=Failed,status.podIP!=")

    def addresses(peer: Resource, home: str) -> list[str]:
        if "ipBlock" in peer:
            return [peer["ipBlock"]["cidr"]]
        selector = peer.get("namespaceSelector", {"matchLabels": {"kubernetes.io/metadata.name": home}})
        names = [namespace["metadata"]["name"] for namespace in namespaces if matches(selector, namespace)]
        return [pod["status"]["podIP"] for pod in pods if pod["metadata"]["namespace"] in names and matches(peer.get("podSelector", {}), pod)]

    accepts = ["ct state established,related accept"]
    rejects = []
    for policy in resources("apis/networking.k8s.io/v1/networkpolicies"):
        home = policy["metadata"]["namespace"]
        for target in addresses(policy["spec"], home):
            rejects.append(f"ip daddr {target} reject")
            for rule in policy["spec"]["ingress"]:
                ports = ",".join(str(port["port"]) for port in rule.get("ports", [])) or "1-65535"
                for peer in rule.get("from", [{"ipBlock": {"cidr": "0.0.0.0/0"}}]):
                    accepts += [f"ip saddr {source} ip daddr {target} tcp dport {{{ports}}} accept" for source in addresses(peer, home)]
    rules = "\n".join(accepts + rejects)
    return f"table policies\nflush table policies\ntable policies {{\nchain forward {{\ntype filter hook forward priority 0\n{rules}\n}}\n}}\n"


def define(group: str, kind: str) -> None:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema}
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": [version]}
    definition = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{group}"}, "spec": spec}
    apply("apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)


def main() -> None:
    operators = {
        ("postgresql.cnpg.io", "Cluster"): start_postgres,
        ("cert-manager.io", "Certificate"): issue_certificate,
        ("postgresql.cnpg.io", "Database"): create_database,
    }
    for group, kind in [("cert-manager.io", "Issuer"), *operators]:
        define(group, kind)
    done: dict[str, object] = {}
    while True:
        time.sleep(ROUND_S)
        try:
            rules = firewall()
            for node in Path("/run/netns").iterdir():
                # A node that boots again has a new network, without rules.
                wanted = (rules, node.stat().st_ctime_ns)
                if done.get(node.name) != wanted:
                    shell(f"nsenter --net={node} nft --file -", rules)
                    done[node.name] = wanted
            for (group, kind), operator in operators.items():
                for resource in resources(f"apis/{group}/v1/{kind.lower()}s"):
                    if done.get(resource["metadata"]["uid"]) != resource["spec"]:
                        operator(resource["metadata"]["namespace"], resource["spec"])
                        done[resource["metadata"]["uid"]] = resource["spec"]
        except (Failure, OSError, LookupError):
            # Usually, something does not exist yet. The next round tries again.
            traceback.print_exc(limit=-1)


if __name__ == "__main__":
    main()
