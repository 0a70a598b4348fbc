// A store with kubeadm's flags, probes and mutual TLS, and the Kubernetes servers on top of it, all on loopback.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import {
  certificatesIn,
  Cluster,
  ControlGroup,
  findFreePort,
  makeCertificates,
  makeIdentity,
  makeKubeconfig,
  type MemberOptions,
  type MemberProcess,
  ProgramProcess,
  startApiServer,
  until,
} from "@quorate/tests-harness";
import { Api, token } from "./api.ts";
import type { Scenario } from "./scenarios.ts";

export type Plane = Readonly<{
  api: Api;
  members: readonly MemberProcess[];
  probeUrls: readonly string[];
  alignLeader(): Promise<void>;
}>;
export type Place = Readonly<{ directory: string; cleanup: AsyncDisposableStack }>;

const probeEverySeconds = { readyz: 1, livez: 10, metrics: 30 };

/** Resolves when the API server is ready. `cleanup` ends everything. */
export async function startPlane(binary: string, scenario: Scenario, cleanup: AsyncDisposableStack): Promise<Plane> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-control-plane-"));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  makeCertificates(directory, { isRsa: true });
  const { members, probeUrls } = await startStore(binary, scenario, { directory, cleanup });
  // As with kubeadm, the API server uses one member.
  const api = await startKubernetes(members.slice(0, 1), { directory, cleanup });
  startProbes(probeUrls, api.failures, cleanup);
  return { api, members, probeUrls, alignLeader: () => leadFromFirst(members, directory) };
}

/** Probes and scrapes each member until `cleanup`, and adds each failure to `failures`. */
export function startProbes(urls: readonly string[], failures: string[], cleanup: AsyncDisposableStack): void {
  for (const [path, seconds] of Object.entries(probeEverySeconds))
    for (const url of urls) cleanup.use(setInterval(() => probe(`${url}/${path}`, failures), 1000 * seconds));
}

/** A follower has a higher latency and a lower cost, so chance must not decide which kind the API server uses. */
export async function leadFromFirst(members: readonly MemberProcess[], cwd: string): Promise<void> {
  if (members.length === 1) return;
  const tls = [
    "--cacert=authority.crt",
    "--cert=member.crt",
    "--key=member.key",
    "--dial-timeout=30s",
    "--command-timeout=30s",
  ];
  const flags = [`--endpoints=${members.map(({ clientUrl }) => clientUrl)}`, ...tls];
  const run = (...words: string[]) =>
    promisify(execFile)(join(import.meta.dirname, "../../bin/quoratectl"), [...flags, ...words], { cwd });
  const [, id = ""] = (await run("endpoint", "status")).stdout.split(", ");
  await run("move-leader", id);
}

/** @param directory has the files of `makeCertificates`. */
export function kubeadmFlags(directory: string): string[] {
  const tls = [
    `cert-file=${directory}/member.crt`,
    `key-file=${directory}/member.key`,
    `trusted-ca-file=${directory}/authority.crt`,
    "client-cert-auth=true",
  ];
  return [
    ...tls.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
    "--snapshot-count=10000",
    "--watch-progress-notify-interval=5s",
    "--feature-gates=InitialCorruptCheck=true",
  ];
}

export async function startStore(
  binary: string,
  { members: size, limits }: Pick<Scenario, "members" | "limits">,
  { directory, cleanup }: Place,
  { flags = [], environment }: Pick<MemberOptions, "flags" | "environment"> = {},
): Promise<Pick<Plane, "members" | "probeUrls">> {
  const probeUrls: string[] = [];
  while (probeUrls.length < size) probeUrls.push(`http://127.0.0.1:${await findFreePort()}`);
  const cluster = new Cluster({
    size,
    scheme: "https",
    peerScheme: "https",
    flags: [...kubeadmFlags(directory), ...flags],
    environment,
    optionsOf: (name, index) => ({
      binary: cleanup
        .adopt(new ControlGroup(limits), (group) => group.remove())
        .launcher(binary, join(directory, name)),
      flags: [`--listen-metrics-urls=${probeUrls[index]}`],
    }),
  });
  const { members } = cleanup.use(await cluster.prepare());
  for (const member of members) member.start();
  return { members, probeUrls };
}

export async function startKubernetes(
  stores: readonly MemberProcess[],
  { directory, cleanup }: Place,
  serverFlags: readonly string[] = [],
): Promise<Api> {
  const start = (program: string, ...words: string[]): ProgramProcess => {
    const started = new ProgramProcess({ program, words, directory });
    cleanup.defer(async () => void (await started.stop("SIGKILL")));
    started.start();
    return started;
  };
  const port = await findFreePort();
  const api = new Api(port, join(directory, "authority.crt"));
  const certificates = certificatesIn(directory);
  const identity = makeIdentity(directory, certificates, token);
  const server = startApiServer(identity, { urls: stores.map(({ clientUrl }) => clientUrl), certificates }, port, [
    ...serverFlags,
    ...["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=127.96.0.0/16"],
    "--etcd-compaction-interval=60s", // instead of five minutes, so that each phase has compactions
  ]);
  cleanup.defer(async () => void (await server.stop("SIGKILL")));
  const isReady = async (): Promise<boolean> => {
    if (!server.isRunning) throw new Error(`the API server has ended:\n${server.log.slice(-2000)}`);
    return (await api.call("GET", "/readyz")) === "ok";
  };
  await until("the API server", isReady, { withinMs: 300_000, everyMs: 200, failsOnError: true });
  api.failures.length = 0;
  writeFileSync(join(directory, "kubeconfig"), makeKubeconfig(identity, api.url));
  const client = ["--kubeconfig=kubeconfig", "--secure-port=0", "--kube-api-qps=100", "--kube-api-burst=100"];
  const manager = [...client, "--root-ca-file=authority.crt", `--flex-volume-plugin-dir=${directory}/plugins`];
  const controllers = [start("kube-controller-manager", ...manager), start("kube-scheduler", ...client)];
  // They exit when a slow store costs them their lease, and the load would then be lighter without anyone noticing.
  const restartEnded = (): void => {
    for (const controller of controllers.filter(({ isRunning }) => !isRunning)) {
      api.failures.push(`a controller has ended:\n${controller.log.slice(-1500)}`);
      controller.start();
    }
  };
  cleanup.use(setInterval(restartEnded, 1000));
  return api;
}

/** Like a kubelet, it opens a new connection each time. */
function probe(url: string, failures: string[]): void {
  get(url, { agent: false, signal: AbortSignal.timeout(15_000) }, (response) => {
    if (response.resume().statusCode !== 200) failures.push(`${url}: status ${response.statusCode}`);
  }).on("error", (error) => failures.push(`${url}: ${error}`));
}
