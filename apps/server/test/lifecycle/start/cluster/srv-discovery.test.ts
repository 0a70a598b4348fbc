import { parseInitialCluster, parseUrls } from "@quorate/datadir/internal";
import { describe, expect, it } from "vitest";
import { discoverBySrv, type ServiceRecord } from "../../../../src/lifecycle/start/cluster/srv-discovery.js";

const addresses: Readonly<Record<string, string>> = { "a.example.com": "10.0.0.1", "b.example.com": "10.0.0.2" };

async function discover(advertised: string, services: Readonly<Record<string, readonly ServiceRecord[]>>, suffix = "") {
  const urls = parseUrls([advertised]);
  if (urls.kind === "invalid") throw new Error(urls.reason);
  const ports = {
    resolve: async (host: string) => {
      const address = addresses[host] ?? (/^[\d.]+$/.test(host) ? host : undefined);
      if (address === undefined) throw Object.assign(new Error(host), { code: "ENOTFOUND" });
      return address;
    },
    resolveService: async (service: string) => {
      const found = services[service];
      if (found === undefined) throw Object.assign(new Error(service), { code: "ENOTFOUND" });
      return found;
    },
  };
  const { lines, ...found } = await discoverBySrv(
    { domain: "example.com", suffix },
    { name: "one", advertised: urls.urls },
    ports,
  );
  expect(lines).toHaveLength(2);
  return found;
}

const records = ["b.example.com.", "a.example.com."].map((name) => ({ name, port: 2380, priority: 1 }));

describe("discoverBySrv", () => {
  it("finds itself by its address, and numbers the others", async () => {
    const cluster = "one=http://a.example.com:2380,0=http://b.example.com:2380";
    const services = { "_etcd-server._tcp.example.com": records };
    expect(await discover("http://10.0.0.1:2380", services)).toEqual({ cluster });
    expect(await discover("http://a.example.com:2380", services)).toEqual({ cluster });
    expect([...(parseInitialCluster(cluster) as ReadonlyMap<string, unknown>).keys()]).toEqual(["one", "0"]);
  });

  it("takes servers with TLS, and services with a suffix", async () => {
    const services = { "_etcd-server-ssl-east._tcp.example.com": records };
    expect(await discover("https://10.0.0.2:2380", services, "east")).toEqual({
      cluster: "0=https://a.example.com:2380,one=https://b.example.com:2380",
    });
  });

  it("says why there is no cluster, or why it is not part of it", async () => {
    const none = "error querying DNS SRV records for";
    expect(await discover("http://10.0.0.1:2380", {})).toEqual({
      error: `${none} _etcd-server-ssl: no such host; ${none} _etcd-server: no such host`,
    });
    const services = { "_etcd-server._tcp.example.com": records, "_etcd-server-ssl._tcp.example.com": [] };
    expect(await discover("http://10.0.0.3:2380", services)).toEqual({
      error: 'cannot find local etcd member "one" in SRV records',
    });
    expect(await discover("https://10.0.0.1:2380", services)).toEqual({
      error:
        'cannot find local etcd member "one" in SRV records (http://a.example.com:2380 is https://10.0.0.1:2380 here, which has another scheme)',
    });
  });
});
