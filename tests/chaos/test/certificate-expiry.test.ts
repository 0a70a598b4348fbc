// Certificates come from openssl, and the alerts are evaluated by Prometheus's promtool.
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  Cluster,
  eventually,
  findFreePort,
  isInstalled,
  memberBinary,
  openssl,
  ProgramProcess,
} from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const dayMs = 86_400_000;

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-expiry-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** An authority in a directory. Only `openssl ca` can date a certificate back in every release. */
function buildIssuer() {
  const directory = scratch();
  const path = (name: string) => join(directory, name);
  const config = `[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=any
unique_subject=no\n[any]\ncommonName=optional\norganizationName=optional\n[authority]\nbasicConstraints=CA:TRUE\n[leaf]\nsubjectAltName=IP:127.0.0.1`;
  writeFileSync(path("config"), config);
  writeFileSync(path("index"), "");
  const day = (days: number) => `${new Date(Date.now() + days * dayMs).toISOString().replace(/\D/g, "").slice(0, 14)}Z`;
  /** A certificate of a year. With `key`, a reissued authority. */
  function issue(name: string, daysLeft: number, { subject = `/CN=${name}`, key = "", isAuthority = false } = {}) {
    const newKey = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
    openssl(directory, `req -new ${key === "" ? newKey : `-key ${key}`} -subj ${subject} -out request`);
    const signer = isAuthority
      ? `-selfsign -keyfile ${key || `${name}.key`} -extensions authority`
      : "-cert ca.crt -keyfile ca.key -extensions leaf";
    const dates = `-startdate ${day(daysLeft - 365)} -enddate ${day(daysLeft)}`;
    openssl(directory, `ca -batch -notext -config config ${signer} ${dates} -in request -out ${name}.crt`);
    return Date.parse(new X509Certificate(readFileSync(path(`${name}.crt`))).validTo) / 1000;
  }
  return { path, issue };
}

/** The expiry by source and subject. */
async function scrape(url: string): Promise<Record<string, number>> {
  const page = await (await fetch(`${url}?quorate`)).text();
  const series = /^quorate_certificate_expiry_timestamp_seconds\{(.*)\} (\S+)$/gm;
  const label = (labels: string, name: string) => new RegExp(`${name}="([^"]*)"`).exec(labels)?.[1];
  return Object.fromEntries(
    [...page.matchAll(series)].map(([, labels = "", value]) => [
      `${label(labels, "source")} ${label(labels, "subject")}`,
      Number(value),
    ]),
  );
}

// `.ci/run tools` installs it.
describe.skipIf(!isInstalled("openssl"))("certificates that expire (needs openssl)", () => {
  it("show in the metrics and in diagnose, until they are renewed", async () => {
    const { path, issue } = buildIssuer();
    const ca = issue("ca", 300, { isAuthority: true });
    const [server, peer, root, app] = [issue("server", 20), issue("peer", 200), issue("root", 100), issue("app", 3)];
    issue("stranger", 2, { isAuthority: true });
    // An expired earlier issue of the same authority is harmless.
    issue("earlier", -5, { subject: "/CN=ca", key: "ca.key", isAuthority: true });
    writeFileSync(path("bundle.crt"), ["ca.crt", "earlier.crt"].map((name) => readFileSync(path(name))).join(""));
    const ports = [await findFreePort(), await findFreePort()];
    const files = { "cert-file": "server.crt", "key-file": "server.key", "trusted-ca-file": "bundle.crt" };
    const peerFiles = { "peer-cert-file": "peer.crt", "peer-key-file": "peer.key", "peer-trusted-ca-file": "ca.crt" };
    await using cluster = await new Cluster({
      size: 2,
      scheme: "https",
      peerScheme: "https",
      flags: Object.entries({ ...files, ...peerFiles }).map(([flag, name]) => `--${flag}=${path(name)}`),
      optionsOf: (_, n) => ({ flags: [`--listen-metrics-urls=http://127.0.0.1:${ports[n]}`, `--front-threads=${n}`] }),
    }).launch();
    const ctl = (n: number, user: string, ...words: string[]) => {
      const tls = [`--cacert=${path("ca.crt")}`, `--cert=${path(`${user}.crt`)}`, `--key=${path(`${user}.key`)}`];
      const all = [`--endpoints=${cluster.members[n]?.clientUrl}`, ...tls, ...words];
      return spawnSync(join(dirname(memberBinary()), "quoratectl"), all, { encoding: "utf8" });
    };
    const metrics = (n: number) => scrape(`http://127.0.0.1:${ports[n]}/metrics`);
    const diagnose = () => {
      const { stdout } = ctl(0, "root", "diagnose");
      expect(stdout).not.toBe("");
      return stdout.split("\n").filter((line) => /certificate "/.test(line));
    };

    for (const n of [0, 1]) await eventually(() => expect(ctl(n, "app", "put", "a", "b").status).toBe(0));
    expect(ctl(0, "stranger", "put", "a", "b", "--command-timeout=1s").status).not.toBe(0);
    const loaded = {
      "cert-file CN=server": server,
      "trusted-ca-file CN=ca": ca,
      "peer-cert-file CN=peer": peer,
      "peer-trusted-ca-file CN=ca": ca,
    };
    for (const n of [0, 1]) expect(await metrics(n)).toEqual({ ...loaded, "client CN=app": app });
    await eventually(() =>
      expect(diagnose()).toEqual([
        expect.stringContaining(`"CN=server" in ${path("server.crt")} of members m1, m2 expires in 19 days`),
        expect.stringContaining('A client of members m1, m2 uses the certificate "CN=app", which expires in 2 days'),
      ]),
    );

    writeFileSync(path("server.crt"), "half a file");
    expect(await metrics(0)).toMatchObject(loaded);

    const renewed = { "cert-file CN=server": issue("server", 364) };
    expect(await metrics(1)).toMatchObject(renewed);
    const renewedApp = issue("app", 364);
    for (const n of [0, 1]) expect(ctl(n, "app", "put", "a", "b").status).toBe(0);
    expect(diagnose()).toEqual([]);
    expect(await metrics(0)).toEqual({ ...loaded, ...renewed, "client CN=app": renewedApp, "client CN=root": root });

    const towardsMembers = issue("proxy", 40, { subject: "/O=proxy" });
    const [port, metricsPort] = [await findFreePort(), await findFreePort()];
    const proxyFiles = { ...files, cert: "proxy.crt", key: "proxy.key", cacert: "ca.crt" };
    const proxy = new ProgramProcess({
      program: memberBinary(),
      directory: path("."),
      words: [
        ...["grpc-proxy", "start", `--endpoints=${cluster.members[0]?.clientUrl}`, `--listen-addr=127.0.0.1:${port}`],
        `--metrics-addr=http://127.0.0.1:${metricsPort}`,
        ...Object.entries(proxyFiles).map(([flag, name]) => `--${flag}=${name}`),
      ],
    });
    proxy.start();
    onTestFinished(async () => void (await proxy.stop("SIGKILL")));
    await proxy.waitForLog("started gRPC proxy");
    expect(await scrape(`http://127.0.0.1:${metricsPort}/proxy/metrics`)).toEqual({
      ...renewed,
      "trusted-ca-file CN=ca": ca,
      "cert O=proxy": towardsMembers,
      "cacert CN=ca": ca,
    });
  }, 300_000);
});

// `.ci/run tools` installs it.
it.skipIf(!isInstalled("promtool"))(
  "the certificate alerts fire in time, and not for a renewed one (needs promtool)",
  () => {
    const hour = 3600;
    const series = (source: string, serial: string, expiry: number, warning: number, minutes = 180, from = 0) =>
      Object.entries({ expiry, warning }).map(([name, value]) => ({
        series: `quorate_certificate_${name}_timestamp_seconds{instance="m1",source="${source}",subject="CN=a",serial="${serial}"}`,
        values: `${from === 0 ? "" : `_x${from} `}${value}+0x${minutes - 1} stale`,
      }));
    const firing = (minute: number, ...expected: readonly (readonly [alert: string, serial: string])[]) => ({
      expr: 'count by (alertname, serial) (ALERTS{alertstate="firing"})',
      eval_time: `${minute}m`,
      exp_samples: expected.map(([alert, serial]) => ({
        labels: `{alertname="QuorateCertificate${alert}",serial="${serial}"}`,
        value: 1,
      })),
    });
    const overdue = [
      ["Expiring", "1"],
      ["Expiring", "2"],
    ] as const;
    const tests = [
      {
        interval: "1m",
        input_series: [
          ...series("cert-file", "1", 2 * hour, hour),
          ...series("peer-cert-file", "1", 2 * hour, hour),
          ...series("client", "2", 2 * hour, hour),
        ],
        promql_expr_test: [
          firing(59),
          firing(62, ...overdue),
          firing(107, ...overdue),
          ...[110, 150].map((minute) => firing(minute, ["NearlyExpired", "1"], ["Expiring", "2"])),
        ],
      },
      {
        // Certificates of an hour, renewed after 50 minutes.
        interval: "1m",
        input_series: [0, 50, 100].flatMap((from) =>
          series("cert-file", `${from}`, 60 * from + hour, 60 * from + 0.9 * hour, 50, from),
        ),
        promql_expr_test: Array.from({ length: 160 }, (_, minute) => firing(minute)),
      },
    ];
    const rules = fileURLToPath(new URL("../../../contrib/prometheus/alerts.yml", import.meta.url));
    const file = join(scratch(), "alerts.test.yml");
    writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: "1m", tests }));
    const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  },
);
