// Registers this front end with the demo that runs on this machine, then builds and serves it.
// Arguments, such as `--name SHOP`, go to the `storefront` command.
import { execFileSync, spawnSync } from "node:child_process";

const PORT = process.env.PORT ?? "3000";
const SITE_URL = `http://localhost:${PORT}`;

function fail(message) {
  console.error(message);
  process.exit(1);
}

function run([program, ...launcher], ...command) {
  return spawnSync(program, [...launcher, ...command, ...process.argv.slice(2)], { encoding: "utf8" });
}

function findDemo() {
  for (const launcher of [["storefront"], ["cargo", "deploy"]]) {
    const { stdout } = run(launcher, "status", "--output", "json");
    if (stdout) return { launcher, processes: JSON.parse(stdout).processes };
  }
  fail("No demo runs. Start one with `cargo deploy up --payments sandbox`, or `storefront up --payments sandbox`.");
}

const { launcher, processes } = findDemo();
const urlOf = (kind) => `http://localhost:${processes.find((one) => one.kind === kind).http.split(":").at(-1)}`;
// Only a demo has a test mailbox.
if (!processes.some(({ kind }) => kind === "mailbox")) {
  fail("This shop is no demo, and a new key would lock out its front ends. Follow README.md instead.");
}

const key = run(launcher, "api-key", "create", "--label", "Next.js example", "--permissions", "content,api-keys", "--days", "1");
if (key.status !== 0) fail(key.stderr);

async function admin(method, path, headers, body) {
  const all = { Authorization: `Bearer ${key.stdout.trim()}`, ...headers };
  const response = await fetch(`${urlOf("admin")}/admin/v1/${path}`, { method, headers: all, body: JSON.stringify(body) });
  return response.ok ? response : fail(`${method} ${path}: ${await response.text()}`);
}

const profile = await admin("GET", "shop");
const front_end_origins = [...new Set((await profile.json()).front_end_origins).add(SITE_URL)];
const patch = { "Content-Type": "application/merge-patch+json", "If-Match": profile.headers.get("ETag") };
await admin("PATCH", "shop", patch, { front_end_origins });
const { secret } = await (await admin("POST", "shop/front-end-key")).json();

const env = { SHOP_URL: urlOf("edge"), ...process.env, SITE_URL, FRONT_END_KEY: secret };
const npm = (...command) => execFileSync("npm", command, { env, stdio: "inherit" });
npm("ci", "--no-audit", "--no-fund", "--ignore-scripts");
npm("run", "build");
npm("start", "--", "--hostname", "localhost", "--port", PORT);
