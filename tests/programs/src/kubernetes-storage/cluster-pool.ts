import { Cluster, until } from "@quorate/tests-harness";

/** Without `etcd`, the members are Quorate's. `idleMax` clusters are emptied and used again, which saves most of the CPU time. */
type PoolOptions = Readonly<{ etcd?: string; size: number; idleMax: number }>;

/** Lends clusters that have no keys and have never been compacted. */
export class ClusterPool implements AsyncDisposable {
  readonly #options: PoolOptions;
  readonly #idle: Cluster[] = [];

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  /** @throws if the cluster does not start, or a Quorate member has an incident. */
  async lend(flags: readonly string[], use: (urls: readonly string[]) => Promise<unknown>): Promise<void> {
    const { etcd, size, idleMax } = this.#options;
    const isReusable = flags.length === 0 && idleMax > 0;
    const explained = etcd === undefined ? [] : [/^/];
    const used = isReusable ? this.#idle.pop() : undefined;
    const cluster = used ?? (await new Cluster({ size, binary: etcd, flags, explained }).launch());
    try {
      const urls = cluster.members.map(({ clientUrl }) => clientUrl);
      // This includes a linearizable read, so each member has applied the last deletion.
      for (const url of urls) await until(`${url} to be ready`, async () => (await fetch(`${url}/readyz`)).ok);
      await use(urls);
      for (const member of cluster.members) member.checkIncidents();
      if (isReusable && (await empty(cluster)) && this.#idle.length < idleMax) this.#idle.push(cluster);
    } finally {
      if (!this.#idle.includes(cluster)) await cluster.dispose();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#idle.splice(0).map((cluster) => cluster.dispose()));
  }
}

/** Deletes all keys. @returns false if the history has been compacted. */
async function empty({ members }: Cluster): Promise<boolean> {
  const everything = { key: "AA==", range_end: "AA==" };
  const success = [{ request_range: { ...everything, revision: 1 } }, { request_delete_range: everything }];
  return (await fetch(`${members[0]?.clientUrl}/v3/kv/txn`, { method: "POST", body: JSON.stringify({ success }) })).ok;
}
