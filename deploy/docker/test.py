#!/usr/bin/env python3
"""Runs the shop in containers in three regions, and breaks it. Prints for how long each group of shoppers could buy nothing, and audits all orders.
Then it deletes the shop, restores a backup, and audits that. It fails if a group could buy nothing for longer than LIMIT_S.

Run it as root on a test machine with podman, podman-compose and nftables. It needs no image registry.

    PROGRAMS=FOLDER deploy/docker/test.py [FAULT...]
    PROGRAMS=FOLDER deploy/docker/test.py drills [DRILL...]     runs drills of `chaos` through the site file instead
    PROGRAMS=FOLDER deploy/docker/test.py stores                only checks that a store refuses an emptied volume
    PROGRAMS=FOLDER deploy/docker/test.py own-shop              only checks the daily backup of a shop with settings

PROGRAMS is a folder with the built programs of the shop. Without it, a container builds them, which needs an image with Rust.
"""

import concurrent.futures, http.client, json, os, pathlib, shutil, signal, subprocess, sys, tempfile, threading, time, urllib.error, urllib.request, uuid
from collections.abc import Callable

PROJECT = "storefront-test"
PORTS = {"eu": 18080, "us": 18081, "ap": 18082}
SETTINGS = {
    **{"SHOP_IMAGE": PROJECT, "POSTGRES_IMAGE": f"{PROJECT}-postgres", "REDIS_IMAGE": f"{PROJECT}-redis"},
    **{"ADMIN_PORT": "127.0.0.1:18090", "MAILBOX_PORT": "127.0.0.1:18025"},
    **{name: f"127.0.0.1:{port}" for name, port in zip(["SHOP_PORT", "US_PORT", "AP_PORT"], PORTS.values())},
}
FILES = ["--file", "deploy/compose.yaml", "--file", "deploy/compose.regions.yaml"]
NODES = {1: "inventory", 2: "inventory-us", 3: "inventory-ap"}
ADDRESS = {"name": "Ada", "line1": "Main St 1", "city": "Berlin", "postal_code": "10115", "country": "DE"}
PAUSE_S = 1
# A group of shoppers may wait this long for an accepted order. docs/operate/capacity.md has typical times.
LIMIT_S = 20
# Longer than the limit. Otherwise, no outage could exceed it.
FAULT_S = 25


def run(*command, timeout=900, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=timeout, **options)
    if done.returncode:
        # Podman complains about each health check on a machine without systemd.
        errors = [line for line in done.stderr.splitlines() if "systemd" not in line]
        raise RuntimeError(f"{' '.join(command)}: {errors}")
    return done.stdout


COMPOSE = ["podman-compose", "--project-name", PROJECT, *FILES]


def compose(*command):
    return run(*COMPOSE, *command, env={**os.environ, **SETTINGS})


def backup(*command):
    return run("deploy/backup", *command, env={**os.environ, **SETTINGS, "COMPOSE": " ".join(COMPOSE)})


def delete():
    compose("down", "--volumes")
    # podman-compose can leave some volumes, and the next shop has other passwords.
    for volume in run("podman", "volume", "ls", "--quiet", "--filter", f"name={PROJECT}_").split():
        run("podman", "volume", "rm", volume)


def audit():
    print(compose("run", "--rm", "--no-deps", "-T", "orders", "chaos", "audit"), flush=True)


def podman(command, service, *rest):
    return run("podman", *command.split(), f"{PROJECT}_{service}_1", *rest)


def pid(service):
    return int(podman("inspect --format {{.State.Pid}}", service))


def in_network_of(service, rules):
    run("nsenter", "--target", str(pid(service)), "--net", "nft", "-f", "-", input=rules)


def build():
    for server in ["postgres", "redis"]:
        folder = "deploy/docker/test"
        run("podman", "build", "--isolation", "chroot", "--tag", f"{PROJECT}-{server}", "--file", f"{folder}/{server}.Dockerfile", folder)
    programs = ["--build-context", f"programs={os.environ['PROGRAMS']}"] if "PROGRAMS" in os.environ else []
    run("podman", "build", "--isolation", "chroot", "--tag", PROJECT, *programs, "--build-arg", "BASE_IMAGE=debian:12-slim", "--file", "deploy/docker/Dockerfile", ".", timeout=None)


class Shopper:
    """A browser at the edge of a region."""

    def __init__(self, region, session=None):
        self.region, self.session = region, session
        number = uuid.uuid4().int
        self.address = f"198.51.{number % 256}.{number // 256 % 256}"

    def send(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", PORTS[self.region], timeout=20)
        # Without an address of its own, each shopper would share the limit of this machine.
        headers = {"X-Forwarded-For": self.address, "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if self.session:
            headers["Authorization"] = f"Bearer {self.session}"
        connection.request(method, path, json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        text = response.read().decode()
        connection.close()
        self.session = response.headers.get("Session-Token", self.session)
        return response.status, text

    def buy(self, sku):
        status, text = self.send("POST", "/v1/cart/add", {"sku": sku, "quantity": 1})
        if status == 200:
            status, text = self.send("POST", "/v1/orders/checkout", {"contact": {"email": "ada@example.org"}, "delivery_address": ADDRESS})
        return status, text

    def order(self, sku: str) -> None:
        status, text = self.buy(sku)
        assert status == 201, text

    def visit(self, sku):
        """Looks at the shop, buys, and follows the link to the order."""
        status, page = self.send("GET", "/products")
        assert status == 200 and "</html>" in page, page
        status, text = self.buy(sku)
        assert status == 201, text
        order = json.loads(text)
        status, page = self.send("GET", "/" + order["link"].split("/", 3)[3])
        if status == 303:
            # The shop moves the link's token into a cookie. This shopper has the session instead.
            status, page = self.send("GET", f"/orders/{order['id']}")
        assert status == 200 and order["number"] in page, page


class Load:
    """Shoppers of each region, and shoppers from us who use the edge of eu. Each group buys once a second."""

    def __init__(self, sku):
        self.sku, self.orders, self.outages, self.running = sku, [], [], True
        self.sessions = []
        for _ in range(20):
            shopper = Shopper("us")
            shopper.send("POST", "/v1/cart/add", {"sku": sku, "quantity": 1})
            self.sessions.append(shopper.session)
        self.groups = {region: lambda nth, region=region: Shopper(region) for region in PORTS}
        self.groups["us at eu"] = lambda nth: Shopper("eu", self.sessions[nth % 20])
        self.pool = concurrent.futures.ThreadPoolExecutor(100)
        self.thread = threading.Thread(target=self.start)
        self.thread.start()

    def start(self):
        nth = 0
        while self.running:
            for name, shopper in self.groups.items():
                self.pool.submit(self.buy, name, shopper(nth))
            nth += 1
            time.sleep(PAUSE_S)

    def buy(self, name, shopper):
        began = time.time()
        try:
            status, _ = shopper.buy(self.sku)
        except OSError as error:
            status = type(error).__name__
        self.orders.append((name, began, time.time(), status))

    def report(self, fault, since, lost_region=()):
        """Waits. Then prints the longest time without an accepted order, and the failures, by group. The edge of a lost region sells nothing."""
        time.sleep(FAULT_S)
        until = time.time()
        time.sleep(2)
        print(f"{fault}:")
        for name in self.groups:
            mine = [order for order in self.orders if order[0] == name and since <= order[1] <= until]
            accepted = sorted(end for _, _, end, status in mine if status in (201, 202) and end <= until)
            times = [since, *accepted, until]
            longest = max(after - before for before, after in zip(times, times[1:]))
            failed = sorted({str(status) for *_, status in mine if status not in (201, 202)})
            print(f"  {name:<9} {longest:5.1f} s   {len(accepted)} of {len(mine)} accepted  {' '.join(failed)}", flush=True)
            if longest > LIMIT_S and not name.endswith(lost_region):
                self.outages.append(f"{fault}: the group {name} could buy nothing for {longest:.0f} s")

    def stop(self):
        self.running = False
        self.thread.join()
        self.pool.shutdown()


def leader():
    while True:
        for node in NODES.values():
            # The exit code is 4 while a node does not answer.
            command = ["podman", "exec", f"{PROJECT}_{node}_1", "inventoryctl", "--output", "json", "status"]
            text = subprocess.run(command, capture_output=True, text=True, timeout=60).stdout
            leads = [seen["id"] for seen in json.loads(text or "[]") if (seen["status"] or {}).get("state") == "leader"]
            if leads:
                return NODES[leads[-1]]
        time.sleep(0.5)


def restart(node):
    """Starts a node, and waits until all nodes are well."""
    podman("start", node)
    while True:
        try:
            return podman("exec", node, "inventoryctl", "status")
        except RuntimeError:
            time.sleep(1)


def leader_killed(load):
    node = leader()
    since = time.time()
    os.kill(pid(node), signal.SIGKILL)
    load.report("the leader is killed", since)
    restart(node)


def name_server_silent(load):
    node = leader()
    with open("/run/containers/networks/aardvark-dns/aardvark.pid") as file:
        server = int(file.read())
    victim = pid(node)
    os.kill(server, signal.SIGSTOP)
    since = time.time()
    try:
        os.kill(victim, signal.SIGKILL)
        load.report("the name server is silent, and the leader is killed", since)
    finally:
        os.kill(server, signal.SIGCONT)
    restart(node)


def leader_stopped(load):
    node = leader()
    since = time.time()
    podman("stop", node)
    load.report("the leader stops as planned", since)
    restart(node)


def cut_off(load, region, services):
    """Drops all packets between the containers of a region and those of the other regions."""
    network = f"{PROJECT}_backbone"
    inside = [json.loads(podman("inspect", service))[0]["NetworkSettings"]["Networks"][network]["IPAddress"] for service in services]
    subnet = json.loads(run("podman", "network", "inspect", network))[0]["subnets"][0]
    inside = ",".join([subnet["gateway"], *inside])
    chain = "chain {0} {{ type filter hook {0} priority 0; ip {1} {2} ip {1} != {{ {3} }} drop; }};"
    rules = " ".join(chain.format(hook, side, subnet["subnet"], inside) for hook, side in [("input", "saddr"), ("output", "daddr")])
    since = time.time()
    for service in services:
        in_network_of(service, f"table ip cut {{ {rules} }}")
    load.report(f"the network of region {region} is cut off", since, region)
    for service in services:
        in_network_of(service, "delete table ip cut")


def us_cut_off(load):
    cut_off(load, "us", [f"{service}-us" for service in ["edge", "orders", "catalog", "accounts", "notifications", "inventory", "redis"]])


def eu_cut_off(load):
    """The region eu has PostgreSQL, and here also the leader."""
    podman("exec", "inventory-ap", "inventoryctl", "transfer-leader", "--to", "1")
    time.sleep(3)
    cut_off(load, "eu", ["edge", "orders", "catalog", "accounts", "notifications", "admin", "inventory", "postgres", "redis", "mailbox"])


def redis_moved(load):
    """Redis disappears without closing its connections, and returns at another address. Without PostgreSQL, the carts are only there."""
    in_network_of("redis-us", "table ip cut { chain output { type filter hook output priority 0; policy drop; }; }")
    run("podman", "rm", "--force", "--time", "0", f"{PROJECT}_redis-us_1")
    compose("up", "--detach", "--no-deps", "redis-us")
    time.sleep(10)
    since = time.time()
    podman("stop", "postgres")
    load.report("the Redis of us has moved, and PostgreSQL stops", since)
    podman("start", "postgres")


FAULTS = [leader_killed, leader_stopped, name_server_silent, us_cut_off, eu_cut_off, redis_moved]


def limit(seconds, task):
    """Ends the test if a task takes longer, for example because the inventory has no leader."""
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"{task} takes longer than {seconds} s"))
    signal.alarm(seconds)


def start(check: Callable[[Shopper, str], None]) -> str:
    """Returns a SKU when `check` passes with it in all regions."""
    began = time.time()
    limit(900, "the start of the shop")
    compose("up", "--detach")
    last_reason = ""
    while True:
        try:
            stock = json.loads(podman("exec", "inventory", "inventoryctl", "--output", "json", "stock"))
            sku = max(stock, key=lambda of: sum(at["available"] for at in of["locations"]))["sku"]
            for region in PORTS:
                check(Shopper(region), sku)
            print(f"Shoppers can buy in all regions after {time.time() - began:.0f} s", flush=True)
            return sku
        except (RuntimeError, OSError, ValueError, AssertionError) as error:
            reason = repr(error)[:200]
            if reason != last_reason:
                print(f"Waiting for the shop: {reason}", flush=True)
            last_reason = reason
            time.sleep(2)


def count_orders() -> int:
    return int(podman("exec", "postgres", "psql", "--username=postgres", "--dbname=orders", "-XAtc", "select count(*) from shop_order"))


def refuses_empty(volume: str) -> None:
    """Empties a volume of the stopped shop, tries to start, and puts the files back."""
    limit(600, f"the refusal of the empty volume {volume}")
    folder = pathlib.Path(run("podman", "volume", "inspect", "--format", "{{.Mountpoint}}", f"{PROJECT}_{volume}").strip())
    with tempfile.TemporaryDirectory(dir=folder.parent) as kept:
        names = os.listdir(folder)
        for name in names:
            os.rename(folder / name, pathlib.Path(kept, name))
        up = subprocess.Popen([*COMPOSE, "up", "--detach"], env={**os.environ, **SETTINGS}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            for service in ["check-stores", volume]:
                logs = ["podman", "logs", f"{PROJECT}_{service}_1"]
                while f"The volume {volume} has lost" not in subprocess.run(logs, capture_output=True, text=True, timeout=60).stderr:
                    assert not os.listdir(folder), f"the volume {volume} has a new store"
                    time.sleep(1)
            time.sleep(FAULT_S)
            assert not os.listdir(folder), f"the volume {volume} has a new store"
        finally:
            up.kill()
            up.wait()
        compose("down")
        for name in names:
            os.rename(pathlib.Path(kept, name), folder / name)
    print(f"The store refuses the empty volume {volume}", flush=True)


def stores() -> None:
    """Follows the part about Compose in docs/operate/data.md."""
    try:
        start(Shopper.order)
        assert podman("wait", "record-stores").strip() == "0", "record-stores has failed"
        orders = count_orders()
        compose("down")
        for volume in ["postgres", "inventory"]:
            refuses_empty(volume)
        start(Shopper.order)
        assert count_orders() >= orders + len(PORTS), "the shop has lost orders"
    finally:
        signal.alarm(0)
        delete()


OWN_SHOP = "SHOP_NAME=Lamps\nSHOP_COUNTRY=US\nSHOP_URL=https://shop.example\nADMIN_URL=https://admin.shop.example\nHTTPS=proxy\nPAYMENTS=none\n"
OWN_SHOP += f"SMTP_URL=smtp://127.0.0.1:2525\nMAIL_FROM=hello@shop.example\nBACKUP_DIR=backups\nBACKUP_KEEP=1\nSHOP_SECRET={'5' * 64}\n"
QUICK = "services: {backup-inventory: {environment: {PAUSE: 10s}}, backup-databases: {environment: {PAUSE: 2s}}}"
WAIT_S = 300


def until(what: str, holds: Callable[[], object]) -> None:
    end = time.monotonic() + WAIT_S
    while not holds():
        assert time.monotonic() < end, f"no {what}"
        time.sleep(1)
    print(f"ok: {what}", flush=True)


def dashboard(path: str, key: str) -> tuple[int, str]:
    headers = {"Authorization": f"Bearer {key}", "Cookie": f"staff={key}", "X-Forwarded-Proto": "https"}
    request = urllib.request.Request(f"http://{SETTINGS['ADMIN_PORT']}{path}", headers=headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError as error:
        return 0, str(error)


def succeeds(service: str, *words: str) -> bool:
    return subprocess.run(["podman", "exec", f"{PROJECT}_{service}_1", service, *words], check=False).returncode == 0


def saved() -> list[pathlib.Path]:
    return sorted(pathlib.Path("deploy/backups").glob("2*"))


def daily_backups() -> None:
    compose("up", "--detach")
    until("first backup", saved)
    key = podman("exec", "accounts", "accounts", "create-api-key", "--label", "agency", "--permissions", "all").strip()
    until("listed problem", lambda: "no backup leaves" in dashboard("/operations", key)[1])
    [first] = saved()
    os.utime(first, (0, 0))
    until("next day's backup in place of the first", lambda: len(saved()) == 1 and saved() != [first])
    delete()
    print(backup("restore", str(saved()[0])))
    until("refusal of the key", lambda: "--checked api-keys" in dashboard("/admin/v1/orders", key)[1])
    assert not succeeds("accounts", "resume")
    assert succeeds("accounts", "resume", "--checked", "all")
    until("working key", lambda: dashboard("/admin/v1/orders", key)[0] == 200)
    until("resumed shop", lambda: succeeds("orders", "resume", "--skip-numbers", "10", "--checked", "stock"))
    audit()


def own_shop() -> None:
    """A shop with settings saves a backup by itself, and a restore of that reopens nothing."""
    sources = os.getcwd()
    regions = COMPOSE[-2:]
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree("deploy", f"{folder}/deploy", ignore=shutil.ignore_patterns(".env", "backups", "contract"))
        os.chdir(folder)
        pathlib.Path("deploy/.env").write_text(OWN_SHOP)
        pathlib.Path("deploy/quick.yaml").write_text(QUICK)
        COMPOSE[-2:] = ["--file", "deploy/compose.shop.yaml", "--file", "deploy/quick.yaml"]
        try:
            daily_backups()
        finally:
            delete()
            COMPOSE[-4:] = regions
            os.chdir(sources)


def drills(names: list[str]) -> None:
    """Follows docs/operate/sites.md, with the ports of this test."""
    image = f"{PROJECT}-faults"
    dockerfile = ["--file", "deploy/docker/drill.Dockerfile", "--target", "faults", "--build-arg", f"SHOP_IMAGE={PROJECT}"]
    run("podman", "build", "--isolation", "chroot", "--tag", image, *dockerfile, "deploy/docker")
    COMPOSE.extend(["--file", "deploy/compose.drills.yaml", "--file", "deploy/compose.regions.drills.yaml"])
    settings = {**os.environ, "ENGINE": "podman", "COMPOSE_PROJECT_NAME": PROJECT, "FAULTS_IMAGE": image}
    try:
        start(Shopper.order)
        with tempfile.TemporaryDirectory() as folder:
            site = pathlib.Path(folder, "site.toml")
            site.write_text(pathlib.Path("deploy/sites/compose.regions.toml").read_text().replace("127.0.0.1:80", "127.0.0.1:180"))
            run("podman", "cp", f"{PROJECT}_secrets_1:/secrets/chaos", folder)
            limit(600 * len(names), "the drills")
            chaos = f"{os.environ['PROGRAMS']}/chaos"
            failed = [name for name in names if subprocess.run([chaos, "run", name, "--site", site], env=settings).returncode]
    finally:
        signal.alarm(0)
        delete()
    if failed:
        sys.exit(f"These drills did not pass: {', '.join(failed)}")


def main():
    os.chdir(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
    faults = [fault for fault in FAULTS if len(sys.argv) < 2 or fault.__name__ in sys.argv]
    build()
    if sys.argv[1:2] == ["drills"]:
        return drills(sys.argv[2:] or ["region-loss", "region-partition", "leader-pause"])
    if sys.argv[1:] == ["stores"]:
        return stores()
    if sys.argv[1:] == ["own-shop"]:
        return own_shop()
    if not sys.argv[1:]:
        stores()
        own_shop()
    load = None
    try:
        sku = start(Shopper.visit)
        sheet = f"SKU,Location,On hand (new)\n{sku},eu-1,1000000\n"
        run("podman", "exec", "--interactive", f"{PROJECT}_inventory_1", "sh", "-c", "cat >/tmp/sheet.csv && inventoryctl import --excludes-committed /tmp/sheet.csv", input=sheet)
        load = Load(sku)
        time.sleep(5)
        for fault in faults:
            limit(300, f"the recovery after {fault.__name__}")
            fault(load)
            time.sleep(12)
        limit(1800, "the backup and its restoration")
        with tempfile.TemporaryDirectory() as folder:
            backup("save", f"{folder}/backup")
            load.stop()
            time.sleep(30)
            audit()
            delete()
            print(backup("restore", f"{folder}/backup"))
        time.sleep(60)
        print(podman("exec", "orders", "orders", "resume", "--skip-numbers", "1000", "--checked", "all"))
        for service in ["accounts", "notifications"]:
            print(podman("exec", service, service, "resume", "--checked", "all"))
        audit()
    finally:
        signal.alarm(0)
        if load:
            load.stop()
        delete()
    if load.outages:
        sys.exit("\n".join(load.outages))


if __name__ == "__main__":
    main()
