// The session scenario (clients/README.md) with the client that the first argument names.
import { execFileSync, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { createClient, prefix } from "@quorate/client";
import { Etcd3 } from "etcd3";
import { etcd3Tls } from "../etcd3-tls.js";

const [name = "", url = "", caFile = "", key = ""] = process.argv.slice(2);
const [user, password, watched, ttlSeconds] = ["app", "app-password", "app/events/", 30];

async function quorate(): Promise<void> {
  const client = createClient({ endpoints: url, tls: { ca: { file: caFile } }, credentials: { user, password } });
  const lease = await client.leases.hold({ ttlSeconds, onLost: (error) => console.error(`lease: ${error}`) });
  await client.text.put(key, "", { lease: lease.id });
  for await (const event of client.bytes.watch(prefix(Buffer.from(watched)), { startRevision: 1n })) {
    if (event.type === "put") console.log(`${event.entry.modRevision} ${event.entry.value.length}`);
  }
}

async function etcd3(): Promise<void> {
  const client = new Etcd3({ ...etcd3Tls(url, caFile), auth: { username: user, password } });
  const lease = client.lease(ttlSeconds).on("lost", (error) => console.error(`lease: ${error}`));
  const watcher = await client.watch().prefix(watched).startRevision("1").create();
  watcher.on("put", (kv) => console.log(`${kv.mod_revision} ${kv.value.length}`));
  watcher.on("error", (error) => console.error(`watch: ${error}`));
  await lease.put(key).value("");
}

async function etcdctl(): Promise<void> {
  const flags = [`--endpoints=${url}`, `--cacert=${caFile}`, `--user=${user}:${password}`];
  const run = (...words: string[]) => execFileSync("etcdctl", [...flags, ...words], { encoding: "utf8" });
  const start = (...words: string[]) =>
    spawn("etcdctl", [...flags, ...words], { stdio: ["ignore", "pipe", "inherit"] });
  const [, lease = ""] = run("lease", "grant", String(ttlSeconds)).split(" ");
  start("lease", "keep-alive", lease).stdout.resume();
  const watch = start("watch", watched, "--prefix", "--rev=1", "--write-out=json");
  run("put", key, "held", `--lease=${lease}`);
  for await (const line of createInterface({ input: watch.stdout })) {
    const response: { Events?: { kv: { mod_revision: number; value?: string } }[] } = JSON.parse(line);
    for (const { kv } of response.Events ?? []) console.log(`${kv.mod_revision} ${atob(kv.value ?? "").length}`);
  }
}

const programs: Record<string, () => Promise<void>> = { quorate, etcd3, etcdctl };
await programs[name]?.();
