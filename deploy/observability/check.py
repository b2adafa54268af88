#!/usr/bin/env python3
"""Checks the alerts, the dashboards and the traces against a running shop.

    apt-get install prometheus && deploy/observability/check.py

Starts a shop of its own, buys something, and lets Prometheus evaluate every query. A query without data fails, unless only events are missing that
did not happen, such as a failed payment. Then the script plants their metrics, and asks again. No panel may need that, because
operators cannot tell an empty panel from a broken one.
"""

import http.server
import json
import os
import pathlib
import re
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import urllib.request

HERE = pathlib.Path(__file__).parent
NAME = "observability-check"
# A name of a metric of the shop, with the labels that select it.
SELECTOR = re.compile(r"\b((?:accounts|catalog|edge|http|inventory|notifications|orders|tls)_[a-z0-9_]+)(?:\{([^}]*)\})?")
MATCHER = re.compile(r'(\w+)(=~|=|!=|!~)"([^"]*)"')
TRACED = {b"storefront-edge", b"orders", b"inventory-raft", b"PostgreSQL"}

planted: dict[str, None] = {}
spans: list[bytes] = []


class Server(http.server.BaseHTTPRequestHandler):
    """Serves the planted metrics, and collects the traces."""

    def do_GET(self):
        lines = [f"{series} {time.time()}\n" for series in planted]
        self.respond("".join(lines).encode())

    def do_POST(self):
        spans.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond(b"")

    def respond(self, body):
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def request(url, body=None, **headers):
    data = None if body is None else json.dumps(body).encode()
    headers = {"Content-Type": "application/json"} | {name.replace("_", "-"): value for name, value in headers.items()}
    with urllib.request.urlopen(urllib.request.Request(url, data, headers), timeout=20) as response:
        return response.headers, json.load(response)


def responds(url):
    try:
        return request(url)
    except OSError:
        return None


def eventually(what, ask, seconds=90):
    deadline = time.monotonic() + seconds
    while not (answer := ask()):
        if time.monotonic() > deadline:
            sys.exit(f"not within {seconds} s: {what}")
        time.sleep(0.5)
    return answer


def buy(edge):
    """Buys one unit, and returns the id of the trace."""

    def in_stock():
        products = request(f"{edge}/v1/products")[1]["items"]
        variants = [variant for product in products[:1] for variant in request(f"{edge}/v1/products/{product['handle']}")[1]["variants"]]
        return next((variant["sku"] for variant in variants if (variant["stock"] or {}).get("available")), None)

    sku = eventually("the edge shows stock", in_stock)
    session = request(f"{edge}/v1/cart/add", {"sku": sku, "quantity": 1})[0]["session-token"]
    address = {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}
    trace = secrets.token_hex(16)
    request(
        f"{edge}/v1/orders/checkout",
        {"delivery_address": address},
        authorization=f"Bearer {session}",
        idempotency_key=trace,
        traceparent=f"00-{trace}-{secrets.token_hex(8)}-01",
    )
    return trace


def keep_buying(edge, stop):
    while not stop.wait(0.5):
        buy(edge)


def prometheus(folder, processes, planting):
    """Starts Prometheus with the committed configuration, but with short intervals."""
    targets = [{"targets": [planting], "labels": {"service": "edge", "region": "planted"}}]
    for process in processes:
        if process["admin"] and process["kind"] not in ("postgres", "redis"):
            labels = {"service": process["kind"], "region": process["region"]}
            targets.append({"targets": [process["admin"]], "labels": labels})
    for path in [HERE / "prometheus.yml", *HERE.glob("rules/*.yml")]:
        copy = folder / path.relative_to(HERE)
        copy.parent.mkdir(exist_ok=True)
        copy.write_text(re.sub(r"interval: \d+[sm]", "interval: 2s", path.read_text()))
    (folder / "targets.json").write_text(json.dumps(targets))
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{free.getsockname()[1]}"
    flags = [f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data", f"--web.listen-address={address}"]
    return subprocess.Popen(["prometheus", "--log.level=error", *flags]), f"http://{address}/api/v1"


def without_data(api, queries):
    def has_data(query):
        url = f"{api}/query?{urllib.parse.urlencode({'query': query})}"
        return any(series["value"][1] != "NaN" for series in request(url)[1]["data"]["result"])

    return [query for query in queries if not has_data(query)]


def queries_of(panel):
    return [target["expr"].replace("$region", ".*").replace("$__rate_interval", "1m") for target in panel["targets"]]


def empty_panels(api, panels):
    return [f"the panel {panel['title']}" for panel in panels if without_data(api, queries_of(panel)) == queries_of(panel)]


def plant(selector):
    """Adds a time series that the selector matches."""
    name, labels = SELECTOR.fullmatch(selector).groups()
    wanted = {"le": "+Inf"} if name.endswith("_bucket") else {}
    for label, kind, value in MATCHER.findall(labels or ""):
        if kind in ("=", "=~") and label not in ("region", "service"):
            wanted[label] = value.split("|")[0].replace("5..", "500")
    planted[name + "{" + ",".join(f'{label}="{value}"' for label, value in wanted.items()) + "}"] = None


def check(processes, planting, folder):
    server, api = prometheus(folder, processes, planting)
    stop = threading.Event()
    try:
        eventually("Prometheus starts", lambda: responds(f"{api}/status/config"))
        edge = "http://" + next(process["http"] for process in processes if process["kind"] == "edge")
        trace = buy(edge)
        seen = lambda: {name for body in spans if bytes.fromhex(trace) in body for name in TRACED if name in body}
        eventually("one trace has the spans of all services", lambda: seen() == TRACED)
        print(f"one trace of a checkout: {', '.join(sorted(name.decode() for name in seen()))}")

        threading.Thread(target=keep_buying, args=(edge, stop)).start()
        panels = [panel for path in HERE.glob("dashboards/*.json") for panel in json.loads(path.read_text())["panels"]]
        queries = [query for panel in panels for query in queries_of(panel)]
        rules = [rule for group in request(f"{api}/rules")[1]["data"]["groups"] for rule in group["rules"]]
        selectors = {match.group() for text in queries + [rule["query"] for rule in rules] for match in SELECTOR.finditer(text)}
        eventually("all processes are scraped", lambda: not without_data(api, ["min(max_over_time(up[1m])) == 1"]))
        time.sleep(10)
        deadline = time.monotonic() + 20
        while (empty := empty_panels(api, panels)) and time.monotonic() < deadline:
            time.sleep(2)
        for selector in sorted(without_data(api, selectors)):
            print(f"planted: {selector}")
            plant(selector)
        eventually("every metric exists", lambda: not without_data(api, selectors))
        deadline = time.monotonic() + 60
        while (missing := without_data(api, queries)) and time.monotonic() < deadline:
            time.sleep(2)
        rules = [rule for group in request(f"{api}/rules")[1]["data"]["groups"] for rule in group["rules"]]
        missing += [f"{rule['name']}: {rule.get('lastError')}" for rule in rules if rule["health"] != "ok"]
        print(f"{len(queries) - len(missing)} of {len(queries)} queries of dashboards have data, and {len(rules)} rules were evaluated")
        return empty + missing
    finally:
        stop.set()
        server.terminate()
        server.wait()


def untested_alerts() -> list[str]:
    rules = "".join(path.read_text() for path in HERE.glob("rules/*.yml"))
    fired = re.findall(r"""labels: '\{alertname="(\w+)"\}'""", (HERE / "alerts-test.yml").read_text())
    return sorted(set(re.findall(r"- alert: (\w+)", rules)) - set(fired))


def main():
    if untested := untested_alerts():
        sys.exit(f"No test lets these alerts fire: {', '.join(untested)}. Add them to alerts-test.yml")
    if not shutil.which("prometheus"):
        sys.exit("Prometheus is missing. Run: apt-get install prometheus")
    subprocess.run(["promtool", "test", "rules", HERE / "alerts-test.yml"], check=True)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    address = f"127.0.0.1:{server.server_port}"
    # Only the checkout of this script has a trace.
    traces = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://{address}", "OTEL_TRACES_SAMPLER_ARG": "0", "OTEL_BSP_SCHEDULE_DELAY": "500"}
    deploy = lambda *command, **options: subprocess.run(["cargo", "deploy", *command, "--name", NAME], check=True, cwd=HERE, **options)
    try:
        deploy("up", "--detach", "--topology", "three-regions", env=os.environ | traces)
        topology = json.loads(deploy("status", "--output", "json", stdout=subprocess.PIPE).stdout)
        with tempfile.TemporaryDirectory() as folder:
            missing = check(topology["processes"], address, pathlib.Path(folder))
    finally:
        deploy("down")
    sys.exit("\n".join(["without data:", *missing]) if missing else 0)


if __name__ == "__main__":
    main()
