import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { memberStarter } from "../../src/lifecycle/compose.js";
import type { Config } from "../../src/config/config.js";
import { readConfig } from "../../src/config/read-config.js";
import { type SettingName, settingNames } from "../../src/config/settings.js";
import { RealClock, RealRandom } from "@quorate/common";
import { findFreePort } from "@quorate/tests-harness";
import { realTurn } from "../../src/ports/turn.js";
import { type ProcessContext, type RunningMember, runDaemon } from "../../src/lifecycle/process/daemon.js";
import { realProcessContext, realProcessInfo, realWait } from "../../src/lifecycle/process/real-process.js";
import { readCertificateFile } from "../support/certificate-files.js";

const tls = ["--cert-file=c", "--key-file=k", "--trusted-ca-file=c"];
const peerTls = ["--peer-cert-file=c", "--peer-key-file=k", "--peer-trusted-ca-file=c"];
const common = [
  "--name=one",
  "--data-dir=/d",
  "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0",
  "--advertise-client-urls=http://127.0.0.1:1",
  "--listen-peer-urls=http://127.0.0.1:0,https://127.0.0.1:0",
  "--initial-advertise-peer-urls=http://127.0.0.1:2",
  "--initial-cluster=one=http://127.0.0.1:2",
  "--listen-metrics-urls=http://127.0.0.1:0",
  ...tls,
  ...peerTls,
];
const tracing = "--enable-distributed-tracing";
const registry = ["--discovery-endpoints=http://a:1", "--discovery-token=t", "--initial-cluster="];

/** A value for each setting that is not its default, and what must be said with it for it to mean something. */
const samples: Readonly<Record<SettingName, string | readonly [string, ...string[]]>> = {
  name: "two",
  "data-dir": "/e",
  "wal-dir": "/w",
  "snapshot-count": "5",
  "snapshot-catchup-entries": "6",
  "max-snapshots": "7",
  "max-wals": "8",
  "heartbeat-interval": "50",
  "election-timeout": "2000",
  "initial-election-tick-advance": "false",
  "listen-peer-urls": "http://127.0.0.1:3",
  "listen-client-urls": "http://127.0.0.1:3",
  "listen-client-http-urls": "http://127.0.0.1:3",
  "listen-metrics-urls": "http://127.0.0.1:3",
  "memory-limit": "200MiB",
  "block-file-size": "1G",
  "block-file-dir": "/b",
  "max-data-format": "1",
  "memory-mlock": "true",
  "quota-backend-bytes": "9",
  "backend-bbolt-freelist-type": "array",
  "backend-batch-interval": "10ms",
  "backend-batch-limit": "11",
  "max-txn-ops": "12",
  "max-request-bytes": "13",
  "max-concurrent-streams": "14",
  "front-threads": "2",
  "enable-console": "false",
  "console-read-only": "true",
  "grpc-keepalive-min-time": "15s",
  "grpc-keepalive-interval": "16s",
  "grpc-keepalive-timeout": "17s",
  "socket-reuse-port": "true",
  "socket-reuse-address": "true",
  "enable-grpc-gateway": "false",
  "raft-read-timeout": "18s",
  "raft-write-timeout": "19s",
  "feature-gates": "LeaseCheckpoint=true",
  "initial-advertise-peer-urls": "http://127.0.0.1:3",
  "initial-cluster": "one=http://127.0.0.1:2,two=http://127.0.0.1:3",
  "initial-cluster-state": "existing",
  "initial-cluster-token": "t",
  "advertise-client-urls": "http://127.0.0.1:3",
  "discovery-token": ["t", "--discovery-endpoints=http://a:1", "--initial-cluster="],
  "discovery-endpoints": ["http://a:1", "--discovery-token=t", "--initial-cluster="],
  "discovery-dial-timeout": ["1s", ...registry],
  "discovery-request-timeout": ["1s", ...registry],
  "discovery-keepalive-time": ["1s", ...registry],
  "discovery-keepalive-timeout": ["1s", ...registry],
  "discovery-insecure-transport": ["false", ...registry],
  "discovery-insecure-skip-tls-verify": ["true", ...registry],
  "discovery-cert": ["c", ...registry],
  "discovery-key": ["k", ...registry],
  "discovery-cacert": ["c", ...registry],
  "discovery-user": ["u", "--discovery-password=p", ...registry],
  "discovery-password": ["p", "--discovery-user=u", ...registry],
  join: "https://a:1",
  "join-user": ["u", "--join=https://a:1", "--join-user=v", "--join-password-file=p"],
  "join-password-file": ["q", "--join=https://a:1", "--join-user=v", "--join-password-file=p"],
  "join-cacert": ["a", "--join=https://a:1"],
  "join-cert": ["a", "--join=https://a:1", "--join-cert=b", "--join-key=b"],
  "join-key": ["a", "--join=https://a:1", "--join-cert=b", "--join-key=b"],
  "join-insecure-skip-tls-verify": ["true", "--join=https://a:1"],
  "discovery-fallback": "proxy",
  "discovery-srv": ["a", "--initial-cluster="],
  "discovery-srv-name": ["a", "--discovery-srv=a", "--initial-cluster="],
  "strict-reconfig-check": "false",
  "pre-vote": "false",
  "auto-compaction-retention": "1",
  "auto-compaction-mode": ["revision", "--auto-compaction-retention=1"],
  "v2-deprecation": "gone",
  "max-learners": "2",
  "cert-file": "cc",
  "key-file": "kk",
  "client-cert-file": ["c", "--client-key-file=k"],
  "client-key-file": ["k", "--client-cert-file=c"],
  "client-cert-auth": ["true", "--trusted-ca-file="],
  "client-crl-file": "r",
  "client-cert-allowed-hostname": "a",
  "trusted-ca-file": "cc",
  "auto-tls": ["true", "--cert-file=", "--key-file="],
  "peer-cert-file": "cc",
  "peer-key-file": "kk",
  "peer-client-cert-file": ["cc", "--peer-client-key-file=k"],
  "peer-client-key-file": ["kk", "--peer-client-cert-file=c"],
  "peer-client-cert-auth": ["true", "--peer-trusted-ca-file="],
  "peer-trusted-ca-file": "cc",
  "peer-auto-tls": ["true", "--peer-cert-file=", "--peer-key-file="],
  "peer-crl-file": "r",
  "peer-cert-allowed-cn": "a",
  "peer-cert-allowed-hostname": "a",
  "peer-skip-client-san-verification": "true",
  "self-signed-cert-validity": ["2", "--peer-auto-tls", "--peer-cert-file=", "--peer-key-file="],
  "cipher-suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  "tls-min-version": "TLS1.3",
  "tls-max-version": "TLS1.2",
  cors: "http://a:1",
  "host-whitelist": "a",
  "auth-token": "jwt,sign-method=HS256,priv-key=k",
  "bcrypt-cost": "5",
  "auth-token-ttl": "20",
  "enable-pprof": "true",
  metrics: "extensive",
  "metrics-prefixes": "/a/,/b/",
  "metrics-export-address": "127.0.0.1:1",
  "metrics-export-interval": ["24s", "--metrics-export-address=127.0.0.1:1"],
  logger: "other",
  "log-outputs": "stdout",
  "log-level": "error",
  "log-format": "console",
  "enable-log-rotation": ["true", "--log-outputs=/tmp/l"],
  "log-rotation-config-json": ['{"maxsize":5}', "--enable-log-rotation", "--log-outputs=/tmp/l"],
  "audit-log": "/tmp/audit.log",
  "warning-apply-duration": "21ms",
  "warning-unary-request-duration": "22ms",
  "enable-distributed-tracing": "true",
  "distributed-tracing-address": ["a:1", tracing],
  "distributed-tracing-service-name": ["a", tracing],
  "distributed-tracing-instance-id": ["a", tracing],
  "distributed-tracing-sampling-rate": ["23", tracing],
  "distributed-tracing-verbose": ["true", tracing],
  "corrupt-check-time": "1h",
  "scrub-interval": "1h",
  "auto-repair": "false",
  "compact-hash-check-time": "24s",
  "compaction-batch-limit": "25",
  "compaction-sleep-interval": "26ms",
  "watch-progress-notify-interval": "27s",
  "downgrade-check-time": "28s",
  "bootstrap-defrag-threshold-megabytes": "29",
  "move-leader-from-slow-disk": "true",
  "backup-url": "s3://b/p",
  "backup-max-lag": ["7s", "--backup-url=s3://b/p"],
  "backup-base-interval": ["7m", "--backup-url=s3://b/p"],
  "backup-retention-age": ["7h", "--backup-url=s3://b/p"],
  "backup-retention-days": ["30", "--backup-url=s3://b/p"],
  "backup-retention-count": ["7", "--backup-url=s3://b/p"],
  "backup-key-file": ["k", "--backup-url=s3://b/p"],
  "backup-s3-endpoint": ["http://127.0.0.1:1", "--backup-url=s3://b/p"],
  "backup-s3-region": ["r", "--backup-url=s3://b/p"],
  "backup-s3-addressing": ["path", "--backup-url=s3://b/p"],
  "backup-s3-sse": "AES256",
  "backup-s3-sse-kms-key-id": ["alias/k", "--backup-s3-sse=aws:kms"],
  "witness-s3-endpoint": "http://127.0.0.1:1",
  "force-new-cluster": "true",
  "migrate-from-etcd": "true",
  "unsafe-no-fsync": "true",
  "config-file": "f.yml",
  version: "true",
};

/**
 * Read by the process around the member: before there is one, to make its directories and find its
 * cluster, and when it stops. Of the two modes of auto compaction, one start reads one.
 */
const readByProcess =
  /^(?:backup|memory\.backupBytes|log|tracing|metrics|dataDir|walDir|migrateFromEtcd|bootstrap|raft\.electionMs|maintenance\.autoCompaction\.retention$)\b/;
/** Read only when tokens are of this kind; `open-tokens.test.ts` has them. */
const readForJwt = /^auth\.tokens\.(?:keyFiles|method)\b/;
/** They count for nothing in etcd either, and it says so itself. */
const ignoredByEtcd: ReadonlySet<SettingName> = new Set(["v2-deprecation"]);

function read(argv: readonly string[]) {
  const runtime = { version: "v24.9.0", platform: "linux", architecture: "x64" };
  const readFile = (path: string): Uint8Array =>
    path === "f.yml" ? Buffer.from("name: file") : readCertificateFile(path);
  return readConfig({ argv, environment: {}, readFile, runtime });
}

/** The values in a configuration by their paths, without the copy that is only shown. */
function leavesOf(value: unknown, path = ""): ReadonlyMap<string, unknown> {
  if (path === "startLogFields") return new Map();
  // These are passed on whole: the texts have only the flags that were given, and a rotation is read when it is due.
  if (path === "localSettings.texts" || path === "audit.rotation") return new Map([[path, value]]);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return new Map([[path, value]]);
  const entries = Object.entries(value).flatMap(([key, part]) => [
    ...leavesOf(part, path === "" ? key : `${path}.${key}`),
  ]);
  return new Map(entries);
}

/** The same configuration, which notes what is read of it. */
function recording<Value>(value: Value, paths: Set<string>, path = ""): Value {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return new Proxy({ ...value } as Value & object, {
    get: (target, key) => {
      const name = path === "" ? String(key) : `${path}.${String(key)}`;
      paths.add(name);
      return recording(Reflect.get(target, key), paths, name);
    },
  });
}

describe("every setting is read by the member, refused, or said to have no effect", () => {
  const paths = new Set<string>();
  let member: RunningMember | undefined;
  let directory = "";

  beforeAll(async () => {
    // It has to last as long as the member: a scratch directory goes after the first test.
    directory = mkdtempSync(join(tmpdir(), "quorate-settings-"));
    const port = await findFreePort();
    const files = join(import.meta.dirname, "..", "..", "..", "..", "packages", "common", "test", "fixtures");
    const argv = [
      ...common.filter((flag) => !/data-dir|file=|listen-client/.test(flag)),
      `--listen-client-urls=http://127.0.0.1:${port},https://127.0.0.1:${port}`,
      `--data-dir=${directory}`,
      `--log-outputs=${join(directory, "log")}`,
      `--cert-file=${join(files, "member.crt")}`,
      `--key-file=${join(files, "member.key")}`,
      `--trusted-ca-file=${join(files, "authority.crt")}`,
      `--audit-log=${join(directory, "audit")}`,
      "--peer-auto-tls",
      "--auto-compaction-retention=1",
    ];
    const world: ProcessContext = {
      ...realProcessContext(),
      argv,
      environment: {},
      readFile: (path) => readFileSync(path),
    };
    const ports = {
      clock: new RealClock(),
      random: new RealRandom(),
      turn: realTurn,
      wait: realWait,
      process: realProcessInfo,
    };
    const signals = { ...world.signals, on: () => {}, off: () => {} };
    await runDaemon({ ...world, signals, onUncaught: () => {} }, async (context) => {
      const config: Config = recording(context.config, paths);
      const started = await memberStarter(ports)({ ...context, config });
      if (!("kind" in started)) member = started;
      return started;
    });
    expect(member, readFileSync(join(directory, "log"), "utf8").slice(-2000)).toBeDefined();
    // Some settings are read when somebody comes.
    const headers = { origin: "http://a:1" };
    await fetch(`http://127.0.0.1:${port}/v3/kv/range`, { method: "POST", headers, body: '{"key":"YQ=="}' });
    await fetch(`http://127.0.0.1:${port}/v3/kv/txn`, { method: "POST", headers, body: "{}" });
    await expect(fetch(`https://127.0.0.1:${port}`)).rejects.toThrow();
  });
  afterAll(async () => {
    await member?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  for (const name of settingNames) {
    it(`--${name}`, () => {
      const sample = samples[name];
      const [value, ...more] = typeof sample === "string" ? [sample] : sample;
      const before = read([...common, ...more]);
      const after = read([...common, ...more, `--${name}=${value}`]);
      if (after.kind === "exit") return expect(after.stdout + after.lines.at(-1)?.fields?.error).toMatch(/./);
      const hasNoEffect = after.lines.some(({ message }) => message === "setting has no effect here");
      if (ignoredByEtcd.has(name) || before.kind === "exit") return undefined;
      const old = leavesOf(before.config);
      const changed = [...leavesOf(after.config)]
        .filter(([path, leaf]) => JSON.stringify(leaf) !== JSON.stringify(old.get(path)))
        .map(([path]) => path);
      const used = changed.filter((path) => paths.has(path) || readByProcess.test(path) || readForJwt.test(path));
      // What the member reads has an effect, and is to leave `without-effect.ts`.
      if (hasNoEffect) return expect(used).toEqual([]);
      expect(changed).not.toEqual([]);
      expect(used).toEqual(changed);
    });
  }
});
