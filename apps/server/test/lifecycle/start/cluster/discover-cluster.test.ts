import { createLogger } from "@quorate/telemetry";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { readConfig } from "../../../../src/config/read-config.js";
import { discoverCluster } from "../../../../src/lifecycle/start/cluster/discover-cluster.js";
import { startNameServer, type Zone } from "../../../support/name-server.js";

const hosts = { "a.example.test": "10.0.0.1", "b.example.test": "10.0.0.2", "c.example.test": "10.0.0.3" };
const servers = Object.keys(hosts).map((name) => ({ name, port: 2380 }));

/** Finds the cluster as the member at 10.0.0.1 to 3, by a name server on this machine. */
async function discover(zone: Zone, flags: readonly string[]) {
  const server = await startNameServer(zone);
  onTestFinished(server.close);
  const argv = ["--discovery-srv=example.test", ...flags];
  const runtime = { version: "v24", platform: "linux", architecture: "x64" };
  const result = readConfig({ argv, environment: {}, readFile: () => new Uint8Array(), runtime });
  if (result.kind === "exit") throw new Error(JSON.stringify(result));
  const askedAs = new Set<string | undefined>();
  const { clusterIdentity: bootstrap, peerServerName } = await discoverCluster(
    result.config,
    { isInitialised: false },
    {
      clock: new SimulatedClock(),
      logger: createLogger({ level: "fatal", format: "json", outputs: ["/dev/null"] }),
      resolve: async (host) => (/^[\d.]+$/.test(host) ? host : ((await server.resolver.resolve4(host))[0] ?? "")),
      resolveService: (service) => server.resolver.resolveSrv(service),
      openRegistry: () => Promise.reject(new Error("nobody asks for one")),
      peerGetterFor: (name) => {
        askedAs.add(name);
        return () => Promise.reject(new Error("connection refused"));
      },
    },
  );
  expect([...askedAs]).toEqual(bootstrap.kind === "founding" ? [peerServerName] : []);
  return { founding: bootstrap, peerServerName };
}

const advertise = (scheme: string, host: string) => `--initial-advertise-peer-urls=${scheme}://${host}:2380`;

describe("discoverCluster, by a name server", () => {
  it("gives each of three founders its own id in one cluster", async () => {
    const zone = { hosts, services: { "_etcd-server._tcp.example.test": servers } };
    const found = await Promise.all(
      Object.keys(hosts).map((host) => discover(zone, [`--name=${host}`, advertise("http", host)])),
    );
    const identities = found.map(({ founding: bootstrap, peerServerName }) => {
      expect(peerServerName).toBeUndefined();
      if (bootstrap.kind === "failure") throw new Error(JSON.stringify(bootstrap.lines));
      return bootstrap.identity;
    });
    expect(new Set(identities.map(({ cluster }) => cluster)).size).toBe(1);
    const ids = identities.map(({ member }) => member);
    for (const { members } of identities) expect(new Set(members.map(({ id }) => id))).toEqual(new Set(ids));
  });

  it("wants the name of the domain in certificates that any authority may have signed", async () => {
    const services = { "_etcd-server-ssl-east._tcp.example.test": servers };
    const flags = ["--name=a", "--discovery-srv-name=east", advertise("https", "a.example.test")];
    expect(await discover({ hosts, services }, flags)).toMatchObject({
      founding: { kind: "founding" },
      peerServerName: "example.test",
    });
  });

  it("says that the domain names nobody, or others", async () => {
    const errorOf = async (zone: Zone) => {
      const { founding: bootstrap } = await discover(zone, [advertise("http", "10.0.0.9")]);
      return bootstrap.kind === "failure" ? bootstrap.lines.at(-1)?.fields?.error : undefined;
    };
    const none = "error querying DNS SRV records for";
    expect(await errorOf({})).toBe(
      `error setting up initial cluster: ${none} _etcd-server-ssl: no such host; ${none} _etcd-server: no such host`,
    );
    expect(await errorOf({ hosts, services: { "_etcd-server._tcp.example.test": servers } })).toBe(
      `error setting up initial cluster: cannot find local etcd member "default" in SRV records (${none} _etcd-server-ssl: no such host)`,
    );
  });
});
