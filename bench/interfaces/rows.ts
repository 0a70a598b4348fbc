// The rows of the benchmark, with their goals and floors.
import {
  bulkInsert,
  checkedRewrite,
  exportedRecords,
  rewrittenRows,
  scannedKeys,
  scannedRecords,
} from "./database-floors.ts";
import { bareHttp, bareRelay, type Floor, hashedSnapshot, nodeStart, receivedSnapshot } from "./floors.ts";
import { convertInPlace, getAll, joinEtcd, mirror, withCopy, withScratch } from "./operations.ts";
import { type Flags, permissionCount, type Side, type Target } from "./side.ts";
import { bareWebSocket, recordedHistory } from "./stream-floors.ts";

/** Measured on both sides. A load gives operations a second, and a command its seconds. */
export type ComparedRow = Readonly<{
  kind: "load" | "command";
  id: string;
  name: string;
  /** The least speed, as a multiple of etcd's. */
  goal: number;
  measure(side: Side, etcd: Side): Promise<number>;
  floor?: Floor;
}>;

/** A command that etcd lacks, timed with a tenth of the keys and with all. */
export type ScalingRow = Readonly<{
  kind: "scaling";
  id: string;
  name: string;
  /** The most that the time may grow with ten times the data. */
  goal: number;
  measure(quorate: Side, keys: number, etcd: Side): Promise<number>;
}>;

export type Row = ComparedRow | ScalingRow;
type Extras = Partial<Pick<ComparedRow, "goal" | "floor">>;

function command(id: string, name: string, measure: ComparedRow["measure"], extras: Extras = {}): ComparedRow {
  return { kind: "command", id, name, goal: 1, measure, ...extras };
}

function scaling(id: string, name: string, measure: ScalingRow["measure"]): ScalingRow {
  return { kind: "scaling", id: `scaling-${id}`, name, goal: 12, measure };
}

const loadsAt =
  (target: (side: Side) => Promise<Target>) =>
  (id: string, name: string, load: string, flags: Flags = {}, extras: Extras = {}): ComparedRow => {
    const measure = async (side: Side) => side.load(load, await target(side), flags);
    return { kind: "load", id, name, goal: 1, measure, ...extras };
  };

const direct = loadsAt((side) => side.store());
const overTls = loadsAt((side) => side.tlsStore());
const withAuth = loadsAt((side) => side.authStore());
const proxied = loadsAt((side) => side.proxy("grpc-proxy"));
const piped = loadsAt((side) => side.proxy("gateway"));

const json = (id: string, name: string, load: string, flags: Flags, goal = 1) =>
  direct(id, name, load, flags, { goal, floor: bareHttp(load, flags) });
const jsonOverTls = (id: string, name: string, flags: Flags) =>
  overTls(id, name, "json-get", flags, { floor: bareHttp("json-get", flags, "https") });

const save = async (side: Side, store: Target, ...flags: string[]) =>
  withScratch(side, (file) => side.ctl(store, "snapshot", "save", ...flags, file));
const restore = (side: Side, file: string) =>
  withScratch(side, (directory) => side.utl("snapshot", "restore", file, `--data-dir=${directory}`));
const usual = (side: Side) => side.snapshot();
const native = (side: Side) => side.snapshot(side.settings.keys, { isNative: true });
const large = (side: Side) => side.snapshot(side.settings.largeKeys);
const tenant = { clients: 50, user: "tenant:secret" };
const permissions = `${permissionCount.toLocaleString("en")} permissions`;

/** The commands come first, because the loads leave a longer history on the faster side. */
// biome-ignore format: one line for each row
export const rows: readonly Row[] = [
  command("ctl-get-all", "`get --prefix`, all keys", getAll("/item-")),
  command("ctl-get-json", "`get -w json`", getAll('"mod_revision"', "-w", "json"), { goal: 1.5, floor: nodeStart }),
  command("ctl-get-keys", "`get --keys-only`", getAll("/item-", "--keys-only"), { goal: 1.5, floor: scannedKeys(nodeStart) }),
  command("ctl-mirror", "`make-mirror`, 1% of the keys", mirror, { goal: 1.5, floor: nodeStart }),
  command("snapshot-save", "`snapshot save`", async (side) => save(side, await side.store()), { floor: exportedRecords(hashedSnapshot(usual)) }),
  command("snapshot-restore-etcd", "`snapshot restore`, etcd's format", async (side) => restore(side, await usual(side)), { goal: 0.5, floor: bulkInsert(hashedSnapshot(usual)) }),
  command("snapshot-restore-native", "`snapshot restore`, own format", async (side) => restore(side, await native(side)), { floor: checkedRewrite(hashedSnapshot(native)) }),
  command("offline-hashkv", "offline `hashkv`", async (side) => withCopy(side, await usual(side), (copy) => side.utl("hashkv", copy)), { floor: nodeStart }),
  command("offline-defrag", "offline `defrag`", async (side) => withCopy(side, await side.dataDirectory(), (copy) => side.utl("defrag", `--data-dir=${copy}`)), { floor: rewrittenRows(nodeStart) }),
  command("join", "a learner joins an etcd cluster", joinEtcd, { floor: bulkInsert(receivedSnapshot(usual)) }),

  scaling("import", "`import`", async (side, keys, etcd) => {
    const source = await etcd.dataDirectory(keys);
    return withScratch(side, (directory) => side.utl("import", source, `--data-dir=${directory}`));
  }),
  scaling("conversion", "conversion in place, until the first read", async (side, keys, etcd) => convertInPlace(side, await etcd.dataDirectory(keys))),
  scaling("save-native", "`snapshot save --format sqlite`", async (side, keys) => save(side, await side.store(keys), "--format=sqlite")),
  scaling("snapshot-convert", "`snapshot convert`", async (side, keys) => {
    const source = await side.snapshot(keys);
    return withScratch(side, (file) => side.utl("snapshot", "convert", source, "--etcd-version=3.5", `--output=${file}`));
  }),
  scaling("verify", "`verify`", async (side, keys) => side.utl("verify", `--data-dir=${await side.dataDirectory(keys)}`)),
  scaling("offline-du", "offline `du`", async (side, keys) => side.utl("du", await side.dataDirectory(keys))),
  scaling("du", "`du`", async (side, keys) => side.ctl(await side.store(keys), "du")),
  scaling("diff", "`diff --prefix`, all keys", async (side, keys) => side.ctl(await side.store(keys), "diff", "--from=1", "--prefix", "/data/")),
  scaling("log", "`log --prefix`", async (side, keys) => side.ctl(await side.store(keys), "log", "--prefix", "/data/")),
  scaling("restore", "`restore --prefix --dry-run`", async (side, keys) => side.ctl(await side.store(keys), "restore", "--rev=1", "--prefix", "--dry-run", "/data/")),

  direct("watch-history", "watch events from the history", "watch-history", {}, { floor: recordedHistory }),
  direct("json-watch-history", "JSON watch events from the history", "json-watch-history"),
  direct("websocket-watch-history", "WebSocket watch events from the history", "websocket-watch-history"),
  proxied("proxy-watch-history", "gRPC proxy, watch events from the history", "watch-history", {}, { floor: bareRelay("watch-history") }),
  json("json-get-1", "JSON gets, 1 client", "json-get", { clients: 1 }),
  json("json-get-50", "JSON gets, 50 clients", "json-get", { clients: 50 }, 2),
  json("json-get-reconnect", "JSON gets, a new connection each", "json-get", { clients: 4, reconnect: true }, 1.2),
  direct("json-range", "JSON ranges of 1,000 keys", "json-get", { clients: 2, span: 1000 }),
  json("json-put-1", "JSON puts, 1 client", "json-put", { clients: 1 }),
  json("json-put-50", "JSON puts, 50 clients", "json-put", { clients: 50 }, 2),
  direct("websocket-keep-alive", "WebSocket lease renewals, 50 clients", "websocket-keep-alive", { clients: 50 }, { floor: bareWebSocket({ clients: 50 }) }),
  overTls("tls-get", "TLS gets, 50 clients", "get", { clients: 50 }),
  overTls("tls-range", "TLS ranges of 1,000 keys", "get", { clients: 2, span: 1000 }),
  jsonOverTls("tls-json-get-50", "TLS JSON gets, 50 clients", { clients: 50 }),
  jsonOverTls("tls-json-get-reconnect", "TLS JSON gets, a new connection each", { clients: 4, reconnect: true }),
  proxied("proxy-get", "gRPC proxy, gets, 100 clients", "get", { clients: 100 }),
  proxied("proxy-range", "gRPC proxy, ranges of 1,000 keys", "get", { clients: 2, span: 1000 }),
  proxied("proxy-put-1", "gRPC proxy, puts, 1 client", "put", { clients: 1 }),
  proxied("proxy-put-100", "gRPC proxy, puts, 100 clients", "put", { clients: 100 }),
  proxied("proxy-watch-live", "gRPC proxy, events for 100 watchers", "watch-live", { clients: 100 }),
  piped("tcp-gateway-get", "TCP gateway, gets, 100 clients", "get", { clients: 100 }),
  direct("lock-client", "`concurrency.Mutex`, 20 clients", "mutex", { clients: 20 }),
  direct("lock-service", "lock service, 20 clients", "lock-service", { clients: 20 }),
  direct("election-client", "`concurrency.Election`, 20 clients", "election", { clients: 20 }),
  direct("election-service", "election service, 20 clients", "election-service", { clients: 20 }),
  direct("lease", "lease grant, put and revocation, 50 clients", "lease", { clients: 50 }),
  withAuth("auth-login", "logins, 4 clients", "login", { ...tenant, clients: 4 }),
  withAuth("auth-get-root", "gets with a JWT, 50 clients", "get", { ...tenant, user: "root:secret" }),
  withAuth("auth-get-tenant", `gets with a JWT and ${permissions}`, "get", tenant),
  withAuth("auth-put-tenant", `puts with a JWT and ${permissions}`, "put", tenant),

  // These are last, so that no other row runs beside the large stores.
  command("large-hashkv", "`endpoint hashkv`, large store", async (side) => side.ctl(await side.store(side.settings.largeKeys), "endpoint", "hashkv"), { floor: scannedRecords(nodeStart, (side) => side.settings.largeKeys) }),
  command("large-snapshot-status", "`snapshot status`, large store", async (side) => side.utl("snapshot", "status", await large(side)), { floor: hashedSnapshot(large) }),
];
