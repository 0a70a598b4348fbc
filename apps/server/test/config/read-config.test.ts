import { productVersion } from "@quorate/common/internal";
import { parseInitialCluster } from "@quorate/datadir/internal";
import { describe, expect, it } from "vitest";
import type { Config } from "../../src/config/config.js";
import { type ConfigInput, readConfig } from "../../src/config/read-config.js";
import { readCertificateFile } from "../support/certificate-files.js";
import { ignoredFlags, settingNames } from "../../src/config/settings.js";

const listen = ["--listen-client-urls=http://127.0.0.1:1", "--advertise-client-urls=http://127.0.0.1:1"];
const tlsListen = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://127.0.0.1:1"];
const runtime = { version: "v24.9.0", platform: "linux", architecture: "x64" };

function read(argv: readonly string[], more: Partial<ConfigInput> = {}) {
  const readFile = (path: string): never => {
    throw Object.assign(new Error(path), { code: "ENOENT" });
  };
  return readConfig({ argv, environment: {}, readFile, runtime, ...more });
}

function configOf(argv: readonly string[], more: Partial<ConfigInput> = {}): Config {
  const result = read(argv, more);
  if (result.kind === "exit") throw new Error(JSON.stringify(result));
  return result.config;
}

/** The texts of `error` fields of an exit, with the level and message they came with. */
function errorsOf(argv: readonly string[]): readonly string[] {
  const result = read(argv);
  if (result.kind === "run") throw new Error("it runs");
  return result.lines
    .filter(({ fields }) => fields?.error !== undefined)
    .map(({ level, message, fields }) => `${result.exitCode} ${level} ${message}: ${fields?.error}`);
}

describe("migrate-from-etcd beside a configuration file", () => {
  it.each([
    ["name: one", ["--migrate-from-etcd"], {}, true],
    ["name: one", [], { ETCD_MIGRATE_FROM_ETCD: "true" }, true],
    ["migrate-from-etcd: true", [], {}, true],
    ["name: one", [], {}, false],
  ])("with %j, %j and %j is %s", (file, flags, environment, expected) => {
    const config = configOf(["--config-file=f", ...flags], { environment, readFile: () => Buffer.from(file) });
    expect(config.migrateFromEtcd).toBe(expected);
  });
});

describe("readConfig", () => {
  it("names backup settings that a configuration file overrides", () => {
    const given = { environment: { ETCD_BACKUP_RETENTION_AGE: "720h" }, readFile: () => Buffer.from("name: one") };
    expect(read(["--config-file=f", "--backup-key-file=key"], given).lines).toContainEqual(
      expect.objectContaining({ level: "warn", fields: { ignored: "--backup-key-file, ETCD_BACKUP_RETENTION_AGE" } }),
    );
  });

  it("tells a retention that was given from the default, also if they are equal", () => {
    const defaultedOf = (...given: Parameters<typeof configOf>) => configOf(...given).backup?.retention.defaulted;
    const url = "--backup-url=s3://b";
    const file = { readFile: () => Buffer.from("backup-url: s3://b\nbackup-retention-days: 0") };
    expect(defaultedOf([url])).toEqual(["ageMs", "days"]);
    expect(defaultedOf([url, "--backup-retention-age=72h", "--backup-retention-days=0"])).toEqual([]);
    expect(defaultedOf([url], { environment: { ETCD_BACKUP_RETENTION_AGE: "72h" } })).toEqual(["days"]);
    expect(defaultedOf(["--config-file=f"], file)).toEqual(["ageMs"]);
  });

  it("refuses a retention age whose unit was forgotten", () => {
    const withAge = (age: string) => ({
      readFile: () => Buffer.from(`backup-url: s3://b\nbackup-retention-age: ${age}`),
    });
    for (const age of ["168", '"168"', "2592000000"]) {
      expect(JSON.stringify(read(["--config-file=f"], withAge(age)))).toMatch(/backup-retention-age: \d+ needs a unit/);
    }
    const ageOf = (age: string) => configOf(["--config-file=f"], withAge(age)).backup?.retention.ageMs;
    expect(["168h", "604800000000000", "0"].map(ageOf)).toEqual([604_800_000, 604_800_000, 0]);
    expect(errorsOf(["--backup-url=s3://b", "--backup-retention-age=168ms"])).toEqual([
      expect.stringContaining("at least 1s"),
    ]);
  });

  it.each([
    ["backup-s3-sse: aes256", "--backup-s3-sse must be none, AES256 or aws:kms"],
    ["backup-s3-sse-kms-key-id: alias/k", "requires --backup-s3-sse=aws:kms"],
    ["witness-s3-endpoint: s3.example.com", "--witness-s3-endpoint must be a URL"],
    ["witness-s3-endpoint: http://visible@s3.example.com", "without credentials"],
  ])("refuses the S3 setting %s", (line, error) => {
    const said = JSON.stringify(read(["--config-file=f"], { readFile: () => Buffer.from(line) }).lines);
    expect(said).toContain(error);
    expect(said).not.toContain("visible");
  });

  it("has etcd's defaults", () => {
    const config = configOf([]);
    expect(config).toMatchObject({
      name: "default",
      dataDir: "default.etcd",
      walDir: undefined,
      bootstrap: { initialCluster: "default=http://localhost:2380", token: "etcd-cluster", isNewCluster: true },
      advertisedClientUrls: ["http://localhost:2379"],
      raft: { heartbeatMs: 100, electionMs: 1000, electionTicks: 10, snapshotCount: 10_000, catchUpEntries: 5000 },
      store: { quotaBytes: 2147483648, configuredQuotaBytes: 0, compactionBatchLimit: 1000, compactionSleepMs: 0 },
      limits: { requestBytesMax: 1572864, txnOperationsMax: 128, requestTimeoutMs: 7000, watchProgressMs: 600_000 },
      keepAlive: { clientMinMs: 5000, intervalMs: 7_200_000, timeoutMs: 20_000 },
      tls: undefined,
      http: { isGatewayOn: true, corsOrigins: ["*"], hostWhitelist: ["*"], isPprofOn: false },
      log: { level: "info", format: "json", outputs: ["default"] },
      tracing: undefined,
      maintenance: {
        autoCompaction: { mode: "off" },
        corruptCheckMs: 0,
        compactHashCheckMs: 60_000,
        downgradeCheckMs: 5000,
      },
    });
    expect(config.clientListeners).toEqual([
      {
        address: { host: "localhost", port: 2379 },
        urls: ["http://localhost:2379"],
        accepts: "combined",
        acceptsPlain: true,
        acceptsTls: false,
      },
    ]);
  });

  it.each([
    ["http://localhost:1,http://127.0.0.1:1", ["127.0.0.1"]],
    ["http://0.0.0.0:1,http://[::1]:1,http://[::]:1", ["0.0.0.0"]],
    ["http://0.0.0.0:1,https://[::1]:1", ["0.0.0.0", "::1"]],
    ["http://localhost:1,http://127.0.0.1:2", ["127.0.0.1", "localhost"]],
  ])("gives %s listeners on %j", (urls, hosts) => {
    const config = configOf([`--listen-client-urls=${urls}`, "--advertise-client-urls=http://a:1", "--auto-tls"]);
    expect(config.clientListeners.map(({ address }) => "host" in address && address.host)).toEqual(hosts);
  });

  it("is frozen to the bottom, except for the memory budget", () => {
    const config = configOf([]);
    expect(Object.isFrozen(config.memory)).toBe(false);
    expect(Object.isFrozen(config.raft)).toBe(true);
    expect(Object.isFrozen(config.clientListeners[0]?.address)).toBe(true);
  });

  it("founds a cluster of one under its name", () => {
    const config = configOf(["--name=m1", "--initial-advertise-peer-urls=http://127.0.0.1:2,http://127.0.0.1:1"]);
    expect(config.bootstrap.initialCluster).toBe("m1=http://127.0.0.1:1,m1=http://127.0.0.1:2");
    expect(config.dataDir).toBe("m1.etcd");
  });

  it("advertises the host of the default route where it listens on all", () => {
    const result = read(["--listen-peer-urls=http://0.0.0.0:2380", "--name=m"], { defaultHost: "10.1.2.3" });
    expect(result).toMatchObject({
      kind: "run",
      config: { bootstrap: { initialCluster: "m=http://10.1.2.3:2380" } },
      lines: expect.arrayContaining([expect.objectContaining({ message: "detected default host for advertise" })]),
    });
  });

  it("takes variables, and names the ones it used", () => {
    const result = read([], { environment: { ETCD_NAME: "e", ETCD_AUTO_COMPACTION_MODE: "revision", OTHER: "x" } });
    expect(result).toMatchObject({ kind: "run", config: { name: "e" } });
    const used = result.lines.filter(({ message }) => message === "recognized and used environment variable");
    expect(used.map(({ fields }) => fields?.["variable-name"])).toEqual(["ETCD_AUTO_COMPACTION_MODE", "ETCD_NAME"]);
  });

  it("takes a file whole, with its own forms of values", () => {
    const file = `
name: f
heartbeat-interval: 20
grpc-keepalive-interval: 3000000000
log-outputs: [stderr, /tmp/x.log]
host-whitelist: a,b
cors: "http://a:1"
listen-metrics-urls: http://127.0.0.1:9
socket-options: { reuse-address: true }
client-transport-security: { cert-file: c, key-file: k, trusted-ca-file: t }
feature-gates: AllAlpha=true,LeaseCheckpoint=false,LeaseCheckpointPersist=false
max-snapshots: 0
`;
    const result = read(["--config-file=f.yml", "--name=ignored"], { readFile: () => new TextEncoder().encode(file) });
    expect(result).toMatchObject({
      kind: "run",
      config: {
        name: "f",
        raft: { heartbeatMs: 20, electionTicks: 50, snapshotsKept: 0 },
        keepAlive: { intervalMs: 3000 },
        http: { hostWhitelist: ["a", "b"], corsOrigins: ["http://a:1"] },
        metricsListeners: [{ address: { host: "127.0.0.1", port: 9 }, accepts: "httpOnly" }],
        tls: { certFile: "c", keyFile: "k", trustedCaFile: "t", requiresClientCertificate: true },
        log: { outputs: ["stderr", "/tmp/x.log"] },
      },
    });
    if (result.kind !== "run") return;
    const isOn = new Map(result.config.gates.map((gate) => [gate.name, gate.isOn]));
    expect([isOn.get("CompactHashCheck"), isOn.get("LeaseCheckpoint"), isOn.get("FastLeaseKeepAlive")]).toEqual([
      true,
      false,
      true,
    ]);
  });

  it("takes lists as people type them", () => {
    const argv = [
      "--listen-client-urls= http://127.0.0.1:1 , http://127.0.0.1:2",
      "--advertise-client-urls=http://127.0.0.1:1",
      "--listen-peer-urls=",
      "--host-whitelist=a, b,",
      "--initial-cluster=one=http://localhost:2380, two = http://b:2380,",
    ];
    const config = configOf(argv, { environment: { ETCD_LOG_OUTPUTS: "stderr, stdout" } });
    expect(config.clientListeners.map((plan) => plan.urls)).toEqual([["http://127.0.0.1:1"], ["http://127.0.0.1:2"]]);
    expect(config.peerListeners.map((plan) => plan.urls)).toEqual([["http://localhost:2380"]]);
    expect(config.http.hostWhitelist).toEqual(["a", "b"]);
    expect(config.log.outputs).toEqual(["stderr", "stdout"]);
    const cluster = parseInitialCluster(config.bootstrap.initialCluster);
    expect(typeof cluster === "string" ? cluster : [...cluster.keys()]).toEqual(["one", "two"]);
  });

  it("warns of quotes that an environment file left around a value", () => {
    const { lines } = read([], { environment: { ETCD_NAME: '"one"', ETCD_DATA_DIR: "/d" } });
    const message = "the value has quotes around it, and they count as a part of it";
    expect(lines).toContainEqual({ level: "warn", message, fields: { flag: "--name" } });
    expect(lines.filter((line) => line.message === message)).toHaveLength(1);
  });

  const saved: readonly (readonly [string, string | Uint8Array])[] = [
    ["with the line ends of Windows", "name: \u00fc\r\ndata-dir: /d\r\n"],
    ["with the line ends of old Macs", "# one\rname: \u00fc\rdata-dir: /d\r"],
    ["with a byte-order mark", "\ufeffname: \u00fc"],
    ["in UTF-16", Buffer.from("\ufeffname: \u00fc\r\n", "utf16le")],
    ["with capital letters in its keys", "NAME: x\nName: \u00fc\n"],
  ];
  for (const [how, file] of saved) {
    it(`reads a file ${how}`, () => {
      expect(configOf(["--config-file=f"], { readFile: () => Buffer.from(file) }).name).toBe("\u00fc");
    });
  }

  it("prefers the key in small letters", () => {
    const readFile = () => Buffer.from("name: one\nName: two\nClient-Transport-Security: { Auto-TLS: 2 }");
    expect(read(["--config-file=f"], { readFile }).lines[0]?.fields?.error).toContain("auto-tls of type bool");
    expect(configOf(["--config-file=f"], { readFile: () => Buffer.from("name: one\nName: two") }).name).toBe("one");
  });

  it("refuses a file in a code page, and says where it saw it", () => {
    const readFile = () => Buffer.from("# settings\nname: \u00fc\n", "latin1");
    expect(read(["--config-file=f"], { readFile }).lines[0]?.fields?.error).toBe(
      "error converting YAML to JSON: yaml: line 2 has the byte 0xfc, which is not UTF-8; save the file as UTF-8",
    );
  });

  const misfits: readonly (readonly [string, string])[] = [
    [
      "auto-compaction-retention: [1, 2]",
      "array into Go struct field configYAML.Config.auto-compaction-retention of type string",
    ],
    ["max-wals: -1", "number -1 into Go struct field configYAML.Config.max-wals of type uint"],
    [
      "corrupt-check-time: 1e30",
      "number 1e+30 into Go struct field configYAML.Config.corrupt-check-time of type time.Duration",
    ],
    ["cipher-suites: [a, [b]]", "array into Go struct field configYAML.Config.cipher-suites of type string"],
    [
      "socket-options: {reuse-port: 2}",
      "number into Go struct field SocketOpts.Config.socket-options.reuse-port of type bool",
    ],
  ];
  for (const [file, reason] of misfits) {
    it(`says what does not fit in a file with ${file}`, () => {
      const [line] = read(["--config-file=f"], { readFile: () => Buffer.from(file) }).lines;
      expect(line?.fields?.error).toBe(
        `error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${reason}`,
      );
    });
  }

  it("says which type a nested key of a file has", () => {
    const readFile = () => new TextEncoder().encode("client-transport-security: { cert-file: [a, b] }");
    expect(read(["--config-file=f"], { readFile }).lines[0]?.fields?.error).toBe(
      "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal array into Go struct field securityConfig.configJSON.client-transport-security.cert-file of type string",
    );
  });

  it("shares one socket between http and https of one address", () => {
    const argv = [
      "--listen-client-urls=https://127.0.0.1:1,http://127.0.0.1:1,unix:///tmp/s.sock",
      "--advertise-client-urls=http://127.0.0.1:1",
      "--cert-file=c",
      "--key-file=k",
      "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
      "--tls-max-version=TLS1.3",
    ];
    const config = configOf(argv, { readFile: readCertificateFile });
    expect(config.clientListeners).toMatchObject([
      { address: { host: "127.0.0.1", port: 1 }, acceptsPlain: true, acceptsTls: true },
      { address: { path: "/tmp/s.sock" }, acceptsPlain: true, acceptsTls: false },
    ]);
    expect(config.tls).toMatchObject({
      ciphers: "ECDHE-RSA-AES128-GCM-SHA256",
      minVersion: "TLSv1.2",
      maxVersion: "TLSv1.3",
    });
  });

  it("splits gRPC and HTTP between two sockets", () => {
    const config = configOf([...listen, "--listen-client-http-urls=http://127.0.0.1:2"]);
    expect(config.clientListeners.map(({ accepts }) => accepts)).toEqual(["grpcOnly", "httpOnly"]);
  });

  it("takes bounds of zero and below as etcd does", () => {
    const config = configOf([
      "--quota-backend-bytes=-1",
      "--snapshot-count=0",
      "--watch-progress-notify-interval=1ms",
      "--bcrypt-cost=50",
    ]);
    expect(config.store.quotaBytes).toBeUndefined();
    expect(config.raft.snapshotCount).toBe(10_000);
    expect(config.limits.watchProgressMs).toBe(100);
    expect(config.auth.bcryptCost).toBe(10);
  });

  it("turns profiles on at level debug", () => {
    expect(configOf(["--log-level=DEBUG"]).http).toMatchObject({ isPprofOn: true });
  });

  const rules: readonly (readonly [string[], string])[] = [
    [
      ["--listen-peer-urls=http://example.com:1"],
      "1 warn failed to verify flags: expected IP in URL for binding (http://example.com:1)",
    ],
    [["--listen-metrics-urls=http://:1"], "1 warn failed to verify flags: expected IP in URL for binding (http://:1)"],
    [
      ["--initial-advertise-peer-urls=http://:1"],
      '1 warn failed to verify flags: --initial-advertise-peer-urls "http://:1" must be "host:port" (unexpected empty host (http://:1))',
    ],
    [["--election-timeout=0"], "1 warn failed to verify flags: --election-timeout must be >0 (set to 0ms)"],
    [["--corrupt-check-time=-1s"], "1 warn failed to verify flags: --corrupt-check-time must be >=0 (set to -1s)"],
    [
      ["--election-timeout=499"],
      "1 warn failed to verify flags: --election-timeout[499ms] should be at least as 5 times as --heartbeat-interval[100ms]",
    ],
    [
      ["--election-timeout=50001"],
      "1 warn failed to verify flags: --election-timeout[50001ms] is too long, and should be set less than 50000ms",
    ],
    [
      ["--feature-gates=LeaseCheckpointPersist=true"],
      "1 warn failed to verify flags: enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
    ],
    [
      ["--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"],
      "1 warn failed to verify flags: min version (TLS1.3) is greater than max version (TLS1.2)",
    ],
    [
      ["--tls-min-version=TLS1.3", "--cipher-suites=TLS_AES_128_GCM_SHA256"],
      "1 warn failed to verify flags: cipher suites cannot be configured when only TLS1.3 is enabled",
    ],
    [
      ["--log-outputs=default,stdout"],
      '1 warn failed to verify flags: multi logoutput for "default" is not supported yet',
    ],
    [["--logger=other"], '1 warn failed to verify flags: unknown logger option "other"'],
    [["--log-format=xml"], "1 warn failed to verify flags: unknown log format: xml, supported values json, console"],
    [
      ["--enable-log-rotation"],
      "1 warn failed to verify flags: --log-outputs requires a single file path when --log-rotate-config-json is defined",
    ],
    [
      tlsListen,
      "1 fatal discovery failed: TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
    ],
    [
      ["--listen-metrics-urls=https://127.0.0.1:1"],
      "1 fatal discovery failed: client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
    ],
    [
      [...listen, "--listen-client-http-urls=http://127.0.0.1:1"],
      "1 fatal discovery failed: cannot bind both --listen-client-urls and --listen-client-http-urls on the same url http://127.0.0.1:1",
    ],
    [
      ["--discovery-endpoints=http://a:1,", "--discovery-token=t"],
      "1 warn failed to verify flags: --discovery-endpoints must not contain empty endpoints",
    ],
    [
      ["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000001"],
      "1 fatal discovery failed: tracing sampling rate must be less than 1000000",
    ],
  ];
  for (const [argv, error] of rules) {
    it(`refuses ${argv.join(" ")}`, () => expect(errorsOf(argv)).toContain(error));
  }

  describe("with certificates that cannot be used", () => {
    const given = ["--cert-file=c", "--key-file=k"];
    const peers = ["--peer-cert-file=c", "--peer-key-file=k"];
    const swapped = (path: string): Uint8Array => readCertificateFile(path === "k" ? "c" : "k");
    const empty = (): Uint8Array => new Uint8Array();
    const noPem = "tls: failed to find any PEM data in certificate input: the file is empty";
    const cases: readonly (readonly [string, readonly string[], ConfigInput["readFile"] | undefined, string])[] = [
      ["missing files of clients", [...tlsListen, ...given], undefined, "open c: no such file or directory"],
      ["missing files of peers", peers, undefined, "open c: no such file or directory"],
      ["empty files of clients", [...tlsListen, ...given], empty, `c: ${noPem}`],
      ["empty files of peers", peers, empty, `c: ${noPem}`],
      [
        "a key without a certificate",
        [...tlsListen, "--key-file=k"],
        readCertificateFile,
        "KeyFile and CertFile must both be present[key: k, cert: ]",
      ],
      [
        "an authority that is none",
        [...tlsListen, ...given, "--trusted-ca-file=key"],
        readCertificateFile,
        "key: tls: failed to find certificate PEM data in certificate input, but did find PRIVATE KEY",
      ],
      [
        "certificate and key in each other's place",
        [...tlsListen, ...given],
        swapped,
        "c: tls: failed to find certificate PEM data in certificate input, but did find PRIVATE KEY",
      ],
    ];
    for (const [name, argv, readFile, reason] of cases) {
      it(`refuses ${name}`, () => {
        const result = read(argv, readFile === undefined ? {} : { readFile });
        expect(result).toMatchObject({ kind: "exit", exitCode: 1 });
        expect(result.lines.at(-1)).toEqual({
          level: "fatal",
          message: "discovery failed",
          fields: { error: reason, advice: expect.stringContaining("cert-file") },
        });
      });
    }

    it("does not look at them when no URL needs them", () => {
      expect(read([...listen, ...given]).kind).toBe("run");
    });
  });

  it("names everything that is wrong, the mistake that etcd names last", () => {
    expect(errorsOf(["--election-timeout=1", "--tls-min-version=TLS1.1", "--auth-token=x"])).toEqual([
      '1 warn another setting is wrong, too: unexpected TLS version "TLS1.1" (must be one of: TLS1.2, TLS1.3)',
      "1 warn another setting is wrong, too: auth: invalid auth options",
      "1 warn failed to verify flags: --election-timeout[1ms] should be at least as 5 times as --heartbeat-interval[100ms]",
    ]);
    const environment = { ETCD_MAX_WALS: "x", ETCD_PRE_VOTE: "x" };
    expect(read([], { environment }).lines.map(({ fields }) => fields?.error)).toEqual([
      'invalid value "x" for ETCD_MAX_WALS: parse error',
      'invalid value "x" for ETCD_PRE_VOTE: parse error',
    ]);
  });

  it("says what a variable or a key that means nothing is near to", () => {
    const { lines } = read([], { environment: { ETCD_DATADIR: "/d" } });
    expect(lines).toContainEqual(
      expect.objectContaining({ fields: { "environment-variable": "ETCD_DATADIR", "did-you-mean": "ETCD_DATA_DIR" } }),
    );
    const file = "name: a\nheartbeat-intervall: 1\nClient-Transport-Security: { cert: c, auto-tls: false }";
    const warned = read(["--config-file=f"], { readFile: () => Buffer.from(file) }).lines;
    const message = "the configuration file has a key that means nothing";
    expect(warned.filter((line) => line.message === message).map(({ fields }) => fields)).toEqual([
      { key: "heartbeat-intervall", "did-you-mean": "heartbeat-interval" },
      { key: "client-transport-security.cert" },
    ]);
  });

  it("says twice that client URLs must be advertised", () => {
    const text = "--advertise-client-urls is required when --listen-client-urls is set explicitly";
    expect(errorsOf(["--listen-client-urls=http://127.0.0.1:1"])).toEqual([
      `1 warn failed to verify flags: ${text}`,
      `1 warn advertise client URLs are not set: ${text}`,
    ]);
  });

  it("panics at an unknown level, as etcd does", () => {
    expect(read(["--log-level=loud"])).toMatchObject({ exitCode: 2, stderr: 'panic: unrecognized level: "loud"\n' });
  });

  it("logs a refusal where and from the level on that was asked for", () => {
    const result = read(["--log-level=error", "--log-format=console", "--election-timeout=1"]);
    expect(result).toMatchObject({ kind: "exit", log: { level: "error", format: "console" } });
  });

  it("shows the defaults that are in force", () => {
    const shown = ["--quota-backend-bytes '2147483648'", "--watch-progress-notify-interval '10m0s'"];
    for (const text of shown) expect(read(["--help"])).toMatchObject({ stdout: expect.stringContaining(text) });
  });

  it("prints help that names every flag", () => {
    const help = read(["-h"]);
    expect(help).toMatchObject({ kind: "exit", exitCode: 0 });
    if (help.kind !== "exit") return;
    expect(help.stderr).toContain("Usage:");
    for (const name of settingNames) expect(help.stdout).toContain(`  --${name} '`);
    for (const name of ignoredFlags) expect(help.stdout).not.toContain(`--${name} `);
    expect(help.stdout).toContain("--grpc-keepalive-interval '2h0m0s'");
  });

  it("prints the version", () => {
    expect(read(["--version", "--name=x"])).toMatchObject({
      exitCode: 0,
      stdout: `etcd Version: 3.7.1\nGit SHA: quorate-${productVersion}\nGo Version: node-v24.9.0\nGo OS/Arch: linux/amd64\n`,
    });
  });
});

describe("the instance ID of metrics and traces", () => {
  const exporting = ["--name=one", "--enable-distributed-tracing", "--metrics-export-address=127.0.0.1:1"];

  it.each(["one", ""])("is left to the environment only if it is not given (%j)", (instanceId) => {
    const { metrics, tracing } = configOf([...exporting, `--distributed-tracing-instance-id=${instanceId}`]);
    const expected = { instanceId, defaultInstanceId: "one" };
    expect([metrics.export, tracing]).toMatchObject([expected, expected]);
  });
});

describe("YAML that etcd reads", () => {
  const fromFile = (text: string): Config => configOf(["--config-file=f"], { readFile: () => Buffer.from(text) });

  // The names are those that etcd 3.7.5 reads from these files.
  it.each([
    ['name: "a,\nb"', "a, b"],
    ["name: 'a,\n\tb'", "a, b"],
    ['name: "a,\\\nb"', "a,b"],
    ["name: '{\n  \"m\": 10\n}'", '{ "m": 10 }'],
    ["name: 'x'#comment", "x"],
    ["log-outputs: [\n\tstderr,#one\nstdout\n]#two\nname: x", "x"],
    ["socket-options: {\nreuse-port: yes\n}\nname: x", "x"],
    ["common: &a\n  name: x\n<<: *a", "x"],
    ["name: !unknown x", "x"],
    ["name: !!python/unicode 'x'", "x"],
    ["other: !!timestamp 2031-03-09\nname: !<tag:example.com,2031:name> x", "x"],
    ["name: !!binary |\n  w7w=", "\u00fc"],
    ["name: x\n---\nname: y", "x"],
    ["%YAML 1.1\r# comment\r\n\n--- # first\nname: x\n---\nname: [", "x"],
    ["name: x\n...\n{{ rest", "x"],
    ["name: |-\n  ---\n  x", "---\nx"],
    ["name: x\n\ufeffname: y", "x"],
  ])("%j", (text, name) => {
    expect(fromFile(text).name).toBe(name);
  });

  it("has Go's numbers and booleans", () => {
    const { raft } = fromFile(
      "max-wals: 010\nsnapshot-count: 1_000\nmax-snapshots: 1e1\npre-vote: off\nelection-timeout: 0x400",
    );
    expect(raft).toMatchObject({
      logFilesKept: 8,
      snapshotCount: 1000,
      snapshotsKept: 10,
      isPreVoteOn: false,
      electionMs: 1024,
    });
  });

  it("names the line of an error without quoting it", () => {
    const { lines } = read(["--config-file=f"], {
      readFile: () => Buffer.from("name: a\ndiscovery-password: se: cret"),
    });
    expect(lines[0]?.fields?.error).toMatch(/yaml: line 2: [a-z ]+$/);
  });
});

it("takes an empty tracing address for the default", () => {
  const { tracing } = configOf(["--enable-distributed-tracing", "--distributed-tracing-address="]);
  expect(tracing).toMatchObject({ address: undefined });
});

describe("log settings that etcd takes", () => {
  it("has the level warning, and files as URLs", () => {
    const { log } = configOf(["--log-level=WARNING", "--log-outputs=file:///a%20b,FILE://localhost/c,file:/d,stderr"]);
    expect(log).toMatchObject({ level: "warn", outputs: ["/a b", "/c", "/d", "stderr"] });
  });

  it.each(["file://a.log", "file:///a?b", "file:///a#b"])("refuses the output %s", (url) => {
    expect(errorsOf([`--log-outputs=${url}`]).join()).toContain(`open sink "${url}": a file URL must have the form`);
  });
});

it.each([
  [undefined, 10],
  ['{"maxsize": 5}', 10],
  ['{"maxbackups": 500}', 500],
  ['{"maxage": 30}', 0],
])("limits the rotated files of the audit log with the rotation %s to %i", (json, filesMax) => {
  const flags = json === undefined ? [] : [`--log-rotation-config-json=${json}`];
  expect(configOf(["--audit-log=a.log", ...flags]).audit?.rotation).toMatchObject({ filesMax });
});
