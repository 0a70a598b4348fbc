import { describe, expect, it } from "vitest";
import type { Config } from "../../src/config/config.js";
import { variableOf } from "../../src/config/environment.js";
import { type AcceptedName, type FormerSetting, formerSettings, syntaxOf } from "../../src/config/former-settings.js";
import { readConfig } from "../../src/config/read-config.js";
import { withoutSecrets } from "../../src/config/secrets.js";
import { readCertificateFile } from "../support/certificate-files.js";

type Input = Readonly<{ argv?: readonly string[]; environment?: Record<string, string>; file?: string }>;

function read({ argv = [], environment = {}, file }: Input) {
  return readConfig({
    argv: file === undefined ? argv : ["--config-file=etcd.yml"],
    environment,
    readFile: (path) => (path === "etcd.yml" ? Buffer.from(file ?? "") : readCertificateFile(path)),
    runtime: { version: "v24.9.0", platform: "linux", architecture: "x64" },
  });
}

function configOf(input: Input): Config {
  const result = read(input);
  if (result.kind === "exit") throw new Error(JSON.stringify(result));
  return result.config;
}

function errorOf(input: Input): string {
  const result = read(input);
  if (result.kind === "run") throw new Error("it runs");
  expect(result.exitCode).toBe(1);
  return String(result.lines.at(-1)?.fields?.error ?? result.stderr);
}

function warnings(input: Input, message: string): readonly unknown[] {
  const lines = read(input).lines.filter((line) => line.level === "warn" && line.message === message);
  return lines.map(({ fields }) => fields);
}

/** The same setting as a flag, a variable and a key of a file. */
function everyWay(name: string, value: string): readonly Input[] {
  return [
    { argv: [`--${name}=${value}`] },
    { environment: { [variableOf(name as AcceptedName)]: value } },
    { file: `${name}: ${value}` },
  ];
}

describe("settings of etcd 3.4 to 3.6", () => {
  const samples: Readonly<Record<string, string>> = { bool: "true", "time.Duration": "7s", string: "other" };
  const context = ["--enable-distributed-tracing", "--peer-auto-tls"];
  for (const [name, former] of Object.entries<FormerSetting>(formerSettings)) {
    if (former.kind !== "renamed" && former.kind !== "gate") continue;
    const value = name === "log-output" ? "stdout" : (samples[syntaxOf(name as AcceptedName).file.type] ?? "7");
    const current = former.kind === "gate" ? `--feature-gates=${former.to}=false` : `--${former.to}=${value}`;
    const ways = everyWay(name, former.kind === "gate" ? "false" : value);
    it(`reads ${name} as ${current}, and names that`, () => {
      if (former.kind === "renamed" && name !== "log-output") {
        expect(name.replace("catch-up", "catchup")).toBe(`experimental-${former.to}`);
      }
      for (const input of ways) {
        expect(configOf(input)).toEqual(configOf({ argv: [current] }));
        expect(warnings(input, "setting was renamed")).toHaveLength(1);
      }
      const argv = [...context, ...(ways[0]?.argv ?? [])];
      expect(configOf({ argv })).toEqual(configOf({ argv: [...context, current] }));
    });
  }

  it("spells the new name as the old one was given", () => {
    const ways = [
      ...everyWay("experimental-max-learners", "2"),
      ...everyWay("experimental-initial-corrupt-check", "true"),
    ];
    expect(ways.flatMap((input) => warnings(input, "setting was renamed"))).toEqual([
      { flag: "--experimental-max-learners", "new-name": "--max-learners" },
      { flag: "ETCD_EXPERIMENTAL_MAX_LEARNERS", "new-name": "ETCD_MAX_LEARNERS" },
      { flag: "experimental-max-learners", "new-name": "max-learners" },
      { flag: "--experimental-initial-corrupt-check", "new-name": "--feature-gates=InitialCorruptCheck=true" },
      { flag: "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK", "new-name": "ETCD_FEATURE_GATES=InitialCorruptCheck=true" },
      { flag: "experimental-initial-corrupt-check", "new-name": "feature-gates: InitialCorruptCheck=true" },
    ]);
  });

  it("accepts the old and the new flag together only with one value", () => {
    const argv = ["--max-learners=2", "--feature-gates=InitialCorruptCheck=true,CompactHashCheck=false"];
    const same = [...argv, "--experimental-max-learners=2", "--experimental-initial-corrupt-check"];
    expect(configOf({ argv: same })).toEqual(configOf({ argv }));
    expect(errorOf({ argv: [...argv, "--experimental-max-learners=3"] })).toBe(
      "--experimental-max-learners and --max-learners are the same setting and have different values; remove --experimental-max-learners",
    );
    expect(errorOf({ argv: [...argv, "--experimental-compact-hash-check-enabled"] })).toContain(
      "--experimental-compact-hash-check-enabled and --feature-gates=CompactHashCheck=false are the same setting",
    );
  });

  it("lets the new name override a leftover variable or key", () => {
    const argv = ["--max-learners=2"];
    for (const input of [
      { argv, environment: { ETCD_EXPERIMENTAL_MAX_LEARNERS: "3" } },
      { file: "max-learners: 2\nexperimental-max-learners: 3" },
    ]) {
      expect(configOf(input)).toEqual(configOf({ argv }));
      expect(warnings(input, "setting has no effect here")).toHaveLength(1);
    }
  });

  it("lets --debug raise the log level, and never lower it", () => {
    expect(configOf({ argv: ["--debug", "--log-level=info"] }).log.level).toBe("debug");
    expect(configOf({ argv: ["--debug=false", "--log-level=warn"] }).log.level).toBe("warn");
  });

  for (const [name, value] of [
    ["enable-v2", "false"],
    ["proxy", "off"],
    ["logger", "capnslog"],
    ["log-package-levels", "etcdserver=DEBUG"],
    ["proxy-failure-wait", "5000"],
    ["discovery-proxy", "http://127.0.0.1:1"],
    ["next-cluster-version-compatible", "true"],
  ] as const) {
    it(`warns that ${name}=${value} has no effect`, () => {
      for (const input of everyWay(name, value)) {
        expect(configOf(input)).toEqual(configOf({}));
        expect(warnings(input, "setting has no effect here")).toHaveLength(1);
      }
    });
  }

  for (const [name, value, reason] of [
    ["enable-v2", "true", "the v2 API was removed"],
    ["experimental-enable-v2v3", "/v2", "the v2 API was removed"],
    ["proxy", "on", "the v2 proxy was removed"],
    ["proxy", "readonly", "the v2 proxy was removed"],
  ] as const) {
    it(`refuses ${name}=${value} as a flag, and warns of it as a variable or key`, () => {
      const [flag = {}, ...others] = everyWay(name, value);
      expect(errorOf(flag)).toContain(`${value} is not supported: ${reason}`);
      for (const input of others) {
        expect(warnings(input, "setting has no effect here")).toMatchObject([
          { reason: expect.stringContaining(reason) },
        ]);
        expect(configOf(input).bootstrap.bootstrapError !== undefined).toBe(name === "proxy");
      }
    });
  }

  it("only warns of v2 discovery beside another bootstrap setting", () => {
    const url = "http://127.0.0.1:1/token";
    for (const file of [
      "initial-cluster: default=http://localhost:2380",
      "discovery-srv: example.test",
      "discovery-config: { token: t, client: { endpoints: ['http://127.0.0.1:1'] } }",
    ]) {
      const input = { file: `${file}\ndiscovery: ${url}` };
      expect(configOf(input)).toEqual(configOf({ file }));
      expect(warnings(input, "setting has no effect here")).toMatchObject([{ flag: "discovery" }]);
    }
    for (const input of everyWay("discovery", url)) {
      expect(configOf(input).bootstrap.bootstrapError).toContain(`${url} is not supported: v2 discovery was removed`);
    }
  });

  it("accepts former defaults that are written out", () => {
    const argv = ["--auto-compaction-mode=", "--log-format=", "--v2-deprecation=not-yet", "--discovery="];
    const retention = "--auto-compaction-retention=1";
    expect(configOf({ argv: [...argv, retention] })).toEqual(configOf({ argv: [retention] }));
  });
});

describe("what installers write", () => {
  const checked = { checksDataAtStart: true, limits: { watchProgressMs: 5000 } };

  it("reads the flags of kubeadm", () => {
    const argv = ["--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s"];
    expect(configOf({ argv: [...argv, "--snapshot-count=10000"] })).toMatchObject(checked);
  });

  it("reads the variables of kubespray and of Bitnami's chart", () => {
    const environment = {
      ETCD_PROXY: "off",
      ETCD_ENABLE_V2: "False",
      ETCD_METRICS: "basic",
      ETCD_AUTO_COMPACTION_RETENTION: "8",
      ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "True",
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: "5s",
      ETCD_ON_K8S: "yes",
      ETCD_ROOT_PASSWORD: "walrus",
      ETCD_DISCOVERY: "",
    };
    expect(configOf({ environment })).toMatchObject(checked);
    expect(JSON.stringify(read({ environment }).lines)).not.toContain("walrus");
  });

  it("reads the file of k3s and RKE2", () => {
    const file = `experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
logger: zap
log-outputs:
- stderr
socket-options: { reuse-address: true, reuse-port: true }`;
    expect(configOf({ file })).toMatchObject(checked);
  });

  it("reads the former keys of etcd's sample file", () => {
    const file =
      "discovery:\ndiscovery-fallback: 'proxy'\nenable-v2: false\nproxy: 'off'\nproxy-read-timeout: 0\ndebug: false";
    expect(configOf({ file })).toEqual(configOf({}));
  });
});

describe("plain values in a configuration file", () => {
  const [one, two] = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
  for (const [file, flag] of [
    ["initial-cluster-token: 2031-03-09", "--initial-cluster-token=2031-03-09"],
    ["initial-cluster-token: 12345678901234567890", "--initial-cluster-token=12345678901234567890"],
    ["name: 007", "--name=007"],
    ["name: 1.10", "--name=1.10"],
    ["name: no", "--name=no"],
    ["name: [one]", "--name=one"],
    ["x: &token 010\ninitial-cluster-token: *token", "--initial-cluster-token=010"],
    ["x: &shared { name: 010 }\n<<: *shared", "--name=010"],
    ["auto-compaction-retention: 24", "--auto-compaction-retention=24"],
    ["watch-progress-notify-interval: 5s", "--watch-progress-notify-interval=5s"],
    ['watch-progress-notify-interval: "5000000000"', "--watch-progress-notify-interval=5s"],
    ["log-outputs: stdout, stderr", "--log-outputs=stdout,stderr"],
    ['quota-backend-bytes: "4000000000"', "--quota-backend-bytes=4000000000"],
    ['quota-backend-bytes: ""', "--quota-backend-bytes=0"],
    ['pre-vote: "False"', "--pre-vote=false"],
    ["socket-options: { reuse-port: 1 }", "--socket-reuse-port"],
    ["metrics-prefixes: [a, 05]", "--metrics-prefixes=a,05"],
    [`listen-peer-urls: ["${one}", "${two}"]`, `--listen-peer-urls=${one},${two}`],
    [`initial-cluster: { a: "${one}", b: "${two}" }`, `--initial-cluster=a=${one},b=${two}`],
    ["feature-gates: { InitialCorruptCheck: true }", "--feature-gates=InitialCorruptCheck=true"],
  ] as const) {
    it(`reads ${JSON.stringify(file)} as ${flag}`, () => {
      expect(configOf({ file })).toEqual(configOf({ argv: [flag] }));
    });
  }

  for (const [file, error] of [
    ["name: [one, two]", "cannot unmarshal array"],
    ["quota-backend-bytes: 4GB", "cannot unmarshal string"],
    ["pre-vote: maybe", "cannot unmarshal string"],
    ["listen-peer-urls: [nonsense]", "unexpected error setting up listen-peer-urls"],
    ["name: *missing", "error converting YAML to JSON"],
  ] as const) {
    it(`refuses ${file}`, () => {
      const result = read({ file });
      expect(result.kind).toBe("exit");
      expect(JSON.stringify(result)).toContain(error);
    });
  }

  it("warns of a file without settings", () => {
    const message = "the configuration file is empty; all settings have their defaults";
    for (const file of ["", "\n", "# name: one\n", "---\n", "{}"]) {
      expect(warnings({ file }, message)).toEqual([{ path: "etcd.yml" }]);
    }
    expect(warnings({ file: "name: one" }, message)).toEqual([]);
  });

  it("names the nested key of a flag that was written as a key", () => {
    expect(warnings({ file: "cert-file: c" }, "the configuration file has a key that means nothing")).toEqual([
      { key: "cert-file", "did-you-mean": "client-transport-security.cert-file" },
    ]);
  });
});

describe("passwords in settings", () => {
  it("are hidden in a command line", () => {
    const argv = ["--discovery-password=a=b", "-discovery-password", "-c", "--discovery-user", "root:d", "--name=e"];
    expect(withoutSecrets([...argv, "--discovery-endpoints=http://root:f@h:1,http://h:2"])).toEqual([
      ...["--discovery-password=***", "-discovery-password", "***", "--discovery-user", "root:***", "--name=e"],
      "--discovery-endpoints=http://root:***@h:1,http://h:2",
    ]);
  });

  it("are hidden in the lines about variables and in the settings that a start logs", () => {
    const environment = { ETCD_DISCOVERY_PASSWORD: "walrus", ETCD_DISCOVERY_USER: "root:walrus" };
    expect(JSON.stringify([read({ environment }).lines, configOf({ environment }).startLogFields])).not.toContain(
      "walrus",
    );
  });
});
