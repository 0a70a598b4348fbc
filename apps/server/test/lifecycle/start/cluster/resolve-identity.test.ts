import type { Identity } from "@quorate/datadir";
import { describe, expect, it } from "vitest";
import { readConfig } from "../../../../src/config/read-config.js";
import { resolveIdentity } from "../../../../src/lifecycle/start/cluster/resolve-identity.js";

type World = Readonly<{
  hosts?: Readonly<Record<string, string>>;
  /** What peers answer, by URL: the body, and the id of their cluster. */
  peers?: Readonly<Record<string, string>>;
  cluster?: string;
  isEtcd?: boolean;
  /** So many requests time out first. */
  timeouts?: number;
}>;

async function bootstrap(
  argv: readonly string[],
  { hosts = {}, peers = {}, cluster = "c1", timeouts = 0, isEtcd }: World = {},
) {
  let asked = 0;
  const runtime = { version: "v24", platform: "linux", architecture: "x64" };
  const result = readConfig({ argv, environment: {}, readFile: () => new Uint8Array(), runtime });
  if (result.kind === "exit") throw new Error(JSON.stringify(result));
  return resolveIdentity(result.config, {
    resolve: async (host) => {
      const address = hosts[host];
      if (address === undefined) throw new Error(`lookup ${host}: no such host`);
      return address;
    },
    httpGet: async (url) => {
      if (++asked <= timeouts) throw new Error("aborted", { cause: new DOMException("too late", "TimeoutError") });
      const body = peers[url];
      if (body === undefined) throw new Error("connection refused");
      const headers = new Headers({ "x-etcd-cluster-id": cluster, ...(isEtcd ? {} : { "x-quorate-server": "3.7.1" }) });
      return { body, header: (name) => headers.get(name) ?? undefined };
    },
  });
}

async function found(argv: readonly string[], hosts: Readonly<Record<string, string>> = {}, world: World = {}) {
  const result = await bootstrap(argv, { hosts, ...world });
  return result.kind === "founding"
    ? result.identity
    : result.lines.map(({ message, fields }) => `${message}: ${fields?.error}`);
}

const advertise = "--initial-advertise-peer-urls=http://127.0.0.1:2380";

describe("resolveIdentity", () => {
  it("gives a member of default settings the ids it has in etcd", async () => {
    expect(await found([])).toMatchObject({ member: 0x8e9e05c52164694dn, cluster: 0xcdf818194e3a8c32n });
  });

  it("misses the own name", async () => {
    const error = `couldn't find local name "e" in the initial cluster configuration`;
    expect(await found(["--name=e", "--initial-cluster=d=http://127.0.0.1:2380", advertise])).toEqual([
      `bootstrap failed: ${error}`,
      `discovery failed: ${error}`,
    ]);
  });

  it("says what is no URL", async () => {
    expect(await found(["--initial-cluster=default=x"])).toEqual([
      "discovery failed: error setting up initial cluster: URL scheme must be http, https, unix, or unixs: x",
    ]);
  });

  it("compares addresses where names differ", async () => {
    const cluster = "--initial-cluster=default=http://here:2380";
    expect(await found([cluster, advertise], { here: "127.0.0.1", "127.0.0.1": "127.0.0.1" })).toMatchObject({
      members: [{ peerUrls: ["http://here:2380"] }],
    });
    expect(await found([cluster, advertise], { here: "10.0.0.1", "127.0.0.1": "127.0.0.1" })).toContain(
      'bootstrap failed: --initial-cluster has default=http://here:2380 but missing from --initial-advertise-peer-urls=http://127.0.0.1:2380 (resolved urls: "http://127.0.0.1:2380" != "http://10.0.0.1:2380")',
    );
    expect(await found([cluster, advertise], {})).toContainEqual(expect.stringContaining("no such host"));
  });

  it("counts URLs", async () => {
    const cluster = "--initial-cluster=default=http://127.0.0.1:2380,default=http://127.0.0.1:2381";
    expect(await found([cluster, advertise])).toContain(
      'bootstrap failed: --initial-cluster has default=http://127.0.0.1:2381 but missing from --initial-advertise-peer-urls=http://127.0.0.1:2380 (len(["http://127.0.0.1:2380"]) != len(["http://127.0.0.1:2380" "http://127.0.0.1:2381"]))',
    );
  });

  it("gives three founders their ids and one cluster", async () => {
    const cluster = "--initial-cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:2382,c=http://127.0.0.1:2384";
    const identities = [];
    for (const [name, port] of [
      ["a", 2380],
      ["b", 2382],
      ["c", 2384],
    ] as const) {
      const urls = `--initial-advertise-peer-urls=http://127.0.0.1:${port}`;
      identities.push(await found([`--name=${name}`, cluster, urls]));
    }
    const [a, b, c] = identities as Identity[];
    expect(a?.cluster).toBe(b?.cluster);
    expect(b?.cluster).toBe(c?.cluster);
    expect(new Set(a?.members.map(({ id }) => id))).toEqual(new Set([a?.member, b?.member, c?.member]));
  });

  it("reports whether its peers know a member to have run", async () => {
    const cluster = "--initial-cluster=default=http://127.0.0.1:2380,b=http://127.0.0.1:2";
    const self = (clientURLs: readonly string[]) =>
      `[{"id":10276657743932975437,"peerURLs":["http://127.0.0.1:2380"],"name":"","clientURLs":${JSON.stringify(clientURLs)}}]`;
    const identity = (await found([cluster, advertise])) as Identity;
    const known = (urls: readonly string[]) => self(urls).replace("10276657743932975437", String(identity.member));
    const peers = { "http://127.0.0.1:2/members": known(["http://127.0.0.1:2379"]) };
    expect(await bootstrap([cluster, advertise], { peers })).toMatchObject({ hasRun: "yes" });
    expect(await bootstrap([cluster, advertise])).toMatchObject({ hasRun: "unknown" });
    const unstarted = { "http://127.0.0.1:2/members": known([]) };
    expect(await bootstrap([cluster, advertise], { peers: unstarted })).toMatchObject({ identity, hasRun: "no" });
    const three = [`${cluster},c=http://127.0.0.1:3`, advertise];
    expect(await bootstrap(three, { peers: unstarted })).toMatchObject({ hasRun: "unknown" });
    const onlyLast = { ...unstarted, "http://127.0.0.1:3/members": known(["http://127.0.0.1:2379"]) };
    expect(await bootstrap(three, { peers: onlyLast })).toMatchObject({ hasRun: "yes" });
  });

  it("refuses one URL for two members", async () => {
    const shared = "--initial-cluster=default=http://127.0.0.1:2380,b=http://127.0.0.1:2380";
    expect(await found([shared, advertise])).toContain(
      "discovery failed: initial cluster b=http://127.0.0.1:2380,default=http://127.0.0.1:2380 has duplicate url",
    );
  });
});

describe("resolveIdentity, joining", () => {
  const argv = [
    "--name=b",
    "--initial-cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:2382",
    "--initial-advertise-peer-urls=http://127.0.0.1:2382",
    "--initial-cluster-state=existing",
  ];
  const a = `{"id":18446744073709551615,"peerURLs":["http://127.0.0.1:2380"],"name":"a","clientURLs":["http://127.0.0.1:2379"]}`;
  const b = `{"id":9007199254740993,"peerURLs":["http://127.0.0.1:2382"],"isLearner":true,"name":"","clientURLs":[]}`;
  const version = '{"etcdserver":"3.7.1","etcdcluster":"3.7.0","storage":"3.7.0"}';
  const url = "http://127.0.0.1:2380";

  it("takes the ids that the cluster has given", async () => {
    const result = await bootstrap(argv, { peers: { [`${url}/members`]: `[${b},${a}]`, [`${url}/version`]: version } });
    expect(result).toMatchObject({
      isJoining: true,
      identity: { member: 9_007_199_254_740_993n, cluster: 0xc1n },
      knownMembers: [{ isLearner: true }, { name: "a" }],
    });
  });

  it.each(["added", "removed and added again"])("refuses to bootstrap a member that was %s", async (history) => {
    const asNew = argv.slice(0, -1);
    // An initial member that is added again derives the right cluster ID, and the member ID that was removed.
    const cluster = history === "added" ? "c1" : ((await found(asNew)) as Identity).cluster.toString(16);
    const result = await bootstrap(asNew, { cluster, peers: { [`${url}/members`]: `[${b},${a}]` } });
    expect(result.kind).toBe("failure");
    expect(result.lines.at(-1)?.fields).toEqual({
      error: 'member 20000000000001 was added to a running cluster, but --initial-cluster-state is "new"',
      advice: "Start member b with --initial-cluster-state=existing.",
    });
  });

  it("reports that a member with client URLs has run", async () => {
    const published = b.replace('"name":"","clientURLs":[]', '"name":"b","clientURLs":["http://127.0.0.1:2381"]');
    const result = await bootstrap(argv, {
      peers: { [`${url}/members`]: `[${published},${a}]`, [`${url}/version`]: version },
    });
    expect(result).toMatchObject({ hasRun: "yes" });
  });

  it.each(["new", "existing"])("warns a member that has run before and has no data, in state %s", async (state) => {
    const members = `[${b.replace('"name":""', '"name":"b"')},${a}]`;
    const peers = { [`${url}/members`]: members, [`${url}/version`]: version };
    expect(await bootstrap([...argv, `--initial-cluster-state=${state}`], { peers })).toMatchObject({
      kind: "founding",
      lines: [{ level: "warn", fields: { advice: expect.stringContaining("replace member b") } }],
    });
  });

  it("says that nobody can be asked", async () => {
    expect(await found(argv)).toContain(
      "bootstrap failed: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
    );
  });

  it("counts members", async () => {
    const remote = `{ClusterID:c1 Members:[&{ID:ffffffffffffffff RaftAttributes:{PeerURLs:[${url}] IsLearner:false} Attributes:{Name:a ClientURLs:[http://127.0.0.1:2379]}}] RemovedMemberIDs:[]}`;
    expect(await found(argv, {}, { peers: { [`${url}/members`]: `[${a}]` } })).toContain(
      `bootstrap failed: error validating peerURLs ${remote}: member count is unequal`,
    );
  });

  it("misses a member of the cluster in the setting", async () => {
    const peers = { [`${url}/members`]: `[${a},${b.replace("2382", "2399")}]` };
    const hosts = { "127.0.0.1": "127.0.0.1" };
    expect(await found(argv, hosts, { peers })).toContainEqual(
      expect.stringContaining(
        "PeerURLs: no match found for existing member (20000000000001, [http://127.0.0.1:2399]), last resolver error (",
      ),
    );
  });

  it("repeats requests that time out, five times at most", async () => {
    const peers = { [`${url}/members`]: `[${a},${b}]`, [`${url}/version`]: version };
    expect(await bootstrap(argv, { peers, timeouts: 4 })).toMatchObject({ isJoining: true });
    expect(await found(argv, {}, { peers, timeouts: 5 })).toContainEqual(expect.stringContaining("cannot fetch"));
  });

  const migrate = "--migrate-from-etcd";
  const responding = (told: object, more: Record<string, string> = {}) => ({
    peers: { [`${url}/members`]: `[${a},${b}]`, [`${url}/version`]: JSON.stringify(told), ...more },
  });

  it.each([
    ["etcd 3.4", { ...responding({ etcdserver: "3.4.23", etcdcluster: "3.4.0" }), isEtcd: true }, ["3.4.23"]],
    ["etcd 3.7", { ...responding(JSON.parse(version)), isEtcd: true }, ["3.7.1"]],
    ["a migrating member", responding({ etcdserver: "3.5.0", etcdcluster: "3.5.0", migrating: true }), []],
  ])("joins %s only with the setting, and bootstraps nothing with it", async (_, world, etcdReleases) => {
    expect(await bootstrap([...argv, migrate], world)).toMatchObject({ migration: { etcdReleases } });
    expect(await found(argv, {}, world)).toContainEqual(expect.stringContaining(`${migrate} is not set`));
    expect(await found([...argv.slice(0, -1), migrate], {}, world)).toContainEqual(
      expect.stringContaining("a new cluster cannot be bootstrapped"),
    );
  });

  it("does not migrate in a Quorate cluster, or a new one, whatever the setting says", async () => {
    expect(await bootstrap([...argv, migrate], responding(JSON.parse(version)))).toMatchObject({
      migration: undefined,
    });
    expect(await bootstrap([migrate])).not.toHaveProperty("migration");
  });

  it.each([
    ["3.4 or later", responding({ etcdserver: "3.3.27", etcdcluster: "3.3.0" })],
    ["downgrade", responding({ etcdserver: "3.6.1", etcdcluster: "3.5.0" }, { [`${url}/downgrade/enabled`]: "true" })],
  ])("refuses an etcd cluster with the reason %s", async (reason, world) => {
    expect(await found([...argv, migrate], {}, { ...world, isEtcd: true })).toContainEqual(
      expect.stringContaining(reason),
    );
  });

  it("joins no cluster of another version", async () => {
    for (const etcdcluster of ["3.8.0", "2.3.0", "not_decided"]) {
      const told = JSON.stringify({ etcdcluster });
      const peers = { [`${url}/members`]: `[${a},${b}]`, [`${url}/version`]: told };
      expect(await found(argv, {}, { peers })).toContain("bootstrap failed: incompatible with current running cluster");
    }
  });
});
