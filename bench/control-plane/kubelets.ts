// Stand-ins for the kubelets of a cluster: they make the same API requests, and run nothing.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@quorate/tests-harness";
import type { Api } from "./api.ts";
import * as objects from "./objects.ts";

const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const namespace = "/api/v1/namespaces/default";
const podsPerNode = 10;
const renewEveryMs = 10_000;
const renewalsPerStatus = 30;
const podsAtOnce = 4;

export class Kubelets implements Disposable {
  readonly #api: Api;
  readonly #running = new Set<string>();
  readonly #timers = new DisposableStack();

  constructor(api: Api) {
    this.#api = api;
  }

  /** Registers the nodes, and resolves when all their pods run. */
  async start(nodes: number): Promise<void> {
    const api = this.#api;
    for (let i = 0; i < nodes; i++) {
      await api.call("POST", "/api/v1/nodes", objects.node(`node-${i}`));
      await api.call("POST", leases, objects.nodeLease(`node-${i}`));
    }
    let renewals = 0;
    this.#timers.use(setInterval(() => void this.#renew(`node-${renewals++ % nodes}`), renewEveryMs / nodes));
    void this.#watchPods();
    let pods = 0;
    for (; pods < nodes * podsPerNode; pods += objects.podsPerDeployment) {
      await api.call("POST", `${namespace}/secrets`, objects.releaseSecret(`app-${pods}`));
      await api.call("POST", "/apis/apps/v1/namespaces/default/deployments", objects.deployment(`app-${pods}`));
    }
    const what = (): string => `${pods} pods, of which ${this.#running.size} run; ${api.failures[0] ?? "no failures"}`;
    await until(what, () => this.#running.size >= pods, { withinMs: 300_000 + 2000 * nodes, everyMs: 1000 });
  }

  /** Deletes pods at this rate from now on. Their deployments replace them. */
  churn(podsPerSecond: number): void {
    const deleteOne = (): void => {
      const name = [...this.#running][Math.floor(Math.random() * this.#running.size)];
      if (name === undefined) return;
      this.#running.delete(name);
      void this.#api.call("DELETE", `${namespace}/pods/${name}`);
    };
    this.#timers.use(setInterval(deleteOne, 1000 / podsPerSecond));
  }

  [Symbol.dispose](): void {
    this.#timers.dispose();
  }

  async #renew(name: string): Promise<void> {
    await this.#api.call("PATCH", `${leases}/${name}`, { spec: { renewTime: objects.now() } });
    if (Math.random() >= 1 / renewalsPerStatus) return;
    const conditions = [{ type: "Ready", lastHeartbeatTime: objects.now() }];
    await this.#api.call("PATCH", `/api/v1/nodes/${name}/status`, { status: { conditions } });
  }

  async #watchPods(): Promise<void> {
    const seen = new Set<string>();
    const lanes: Promise<void>[] = [];
    while (!this.#timers.disposed) {
      try {
        for await (const pod of this.#api.watch<objects.Pod>(`${namespace}/pods`)) {
          const step = `${pod.metadata.uid} ${pod.metadata.deletionTimestamp !== undefined}`;
          if (pod.spec?.nodeName === undefined || seen.has(step)) continue;
          const lane = seen.add(step).size % podsAtOnce;
          lanes[lane] = Promise.resolve(lanes[lane]).then(() => this.#sync(pod));
        }
      } catch {
        await sleep(200); // The API server ends a watch that falls behind.
      }
    }
  }

  async #sync(pod: objects.Pod): Promise<void> {
    const { name, deletionTimestamp } = pod.metadata;
    for (const reason of deletionTimestamp === undefined ? ["Pulled", "Created", "Started"] : ["Killing"])
      await this.#api.call("POST", `${namespace}/events`, objects.podEvent(pod, reason));
    if (deletionTimestamp === undefined) {
      await this.#api.call("PATCH", `${namespace}/pods/${name}/status`, objects.runningStatus());
      this.#running.add(name);
    } else await this.#api.call("DELETE", `${namespace}/pods/${name}?gracePeriodSeconds=0`);
  }
}
