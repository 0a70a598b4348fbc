// A cluster of Quorate or etcd whose member m1 is probed as a kubelet and systemd would probe it.
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HealthCheckRequest, HealthCheckResponse, HealthCheckResponse_ServingStatus } from "@quorate/proto";
import {
  type Background,
  Cluster,
  findFreePort,
  type MemberProcess,
  openNotifySocket,
  PeerProxy,
  type Slowness,
  until,
} from "@quorate/tests-harness";
import { type Probe, probes } from "./table.ts";

const timeoutMs = 3000;

export class Stage implements AsyncDisposable {
  readonly cluster: Cluster;
  /** Runs its callbacks, last first, when the stage is disposed. */
  readonly resources = new AsyncDisposableStack();
  readonly #metricsUrl: string;
  readonly #init: Background;
  readonly #proxies = new Map<string, PeerProxy>();

  private constructor(cluster: Cluster, metricsUrl: string, init: Background) {
    this.cluster = cluster;
    this.#metricsUrl = metricsUrl;
    this.#init = init;
  }

  /** Prepares three members, and starts none. @param flags those of m1. */
  static async prepare(binary: string | undefined, flags: readonly string[] = []): Promise<Stage> {
    const directory = mkdtempSync(join(tmpdir(), "quorate-probes-"));
    const environment = { NOTIFY_SOCKET: join(directory, "notify") };
    const init = await openNotifySocket(environment.NOTIFY_SOCKET);
    const metricsUrl = `http://127.0.0.1:${await findFreePort()}`;
    const own = { environment, flags: [`--listen-metrics-urls=${metricsUrl}`, ...flags] };
    const optionsOf = (name: string) => (name === "m1" ? own : {});
    const cluster = await new Cluster({ size: 3, binary, hasPeerProxies: true, optionsOf, explained: [/^/] }).prepare();
    const stage = new Stage(cluster, metricsUrl, init);
    stage.resources.defer(() => rmSync(directory, { recursive: true }));
    stage.resources.use(init);
    const pids = () => new Map(cluster.members.flatMap(({ name, pid }) => (pid === undefined ? [] : [[name, pid]])));
    for (const { name, advertisedPeerPort, peerPort } of cluster.members) {
      const proxy = await PeerProxy.start({ own: advertisedPeerPort, target: peerPort }, pids);
      stage.#proxies.set(name, proxy);
      stage.resources.defer(() => proxy.close());
    }
    stage.resources.use(cluster);
    return stage;
  }

  get members(): readonly [MemberProcess, MemberProcess, MemberProcess] {
    return this.cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  }

  /** Starts the cluster with m1 as a follower. */
  async launch(): Promise<void> {
    const [m1, m2, m3] = this.members;
    for (const member of [m2, m3]) member.start();
    await until("a first write", () => post(m2, "kv/put", { key: "YQ==" }));
    await this.start(m1);
  }

  /** Starts m1, and waits for its notification. */
  async start(member: MemberProcess): Promise<void> {
    this.forgetNotices();
    member.start();
    await this.#init.printed("READY=1");
  }

  forgetNotices(): void {
    this.#init.lines.length = 0;
  }

  /** Slows the links of m1 in both directions. */
  slowLinks(slowness: Slowness): void {
    for (const other of ["m2", "m3"]) {
      this.#proxies.get("m1")?.slow(other, slowness);
      this.#proxies.get(other)?.slow("m1", slowness);
    }
  }

  /** The probes that m1 passes now. */
  async passing(): Promise<Probe[]> {
    const results = await Promise.all(probes.map((probe) => this.#passes(probe).catch(() => false)));
    return probes.filter((_, at) => results[at]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resources.disposeAsync();
  }

  async #passes(probe: Probe): Promise<boolean> {
    const { clientUrl } = this.members[0];
    if (probe === "gRPC" || probe === "gRPC readiness")
      return checkHealth(clientUrl, probe === "gRPC" ? "" : "readiness");
    if (probe === "READY=1") return this.#init.lines.findLast((line) => !line.startsWith("STATUS=")) === probe;
    return (await fetch(`${this.#metricsUrl}${probe}`, { signal: AbortSignal.timeout(timeoutMs) })).ok;
  }
}

/** Calls the JSON gateway. @throws unless the call succeeds. */
export async function post(member: MemberProcess, path: string, request: object): Promise<Record<string, unknown>> {
  const options = { method: "POST", body: JSON.stringify(request), signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`${member.clientUrl}/v3/${path}`, options);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}

export const grpcHeaders = (path: string) => ({ ":method": "POST", ":path": path, "content-type": "application/grpc" });

/** As in the kubelet, each check has a connection of its own, and waits for the server's settings. */
async function checkHealth(url: string, service: string): Promise<boolean> {
  const session = connect(url);
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    await new Promise((resolve, reject) => {
      session.on("remoteSettings", resolve).on("error", reject).on("close", reject);
      signal.addEventListener("abort", reject);
    });
    const message = HealthCheckRequest.encode({ service });
    const stream = session.request(grpcHeaders("/grpc.health.v1.Health/Check"), { signal });
    stream.end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]));
    const response = Buffer.concat(await stream.toArray()).subarray(5);
    return HealthCheckResponse.decode(response).status === HealthCheckResponse_ServingStatus.SERVING;
  } finally {
    session.destroy();
  }
}
