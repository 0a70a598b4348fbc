import { describe, expect, it } from "vitest";
import { lookUpService } from "../../src/net/service-lookup.js";

function buildResolver(config: string, known?: string) {
  const asked: string[] = [];
  const resolveSrv = async (name: string) => {
    asked.push(name);
    if (name !== known) throw new Error(`no ${name}`);
    return [{ name: "m1", port: 1, priority: 0, weight: 0 }];
  };
  return { asked, resolveSrv, readResolverConfig: async () => config };
}

describe("lookUpService", () => {
  it("completes a short name with the search domains first", async () => {
    const resolver = buildResolver("search ns.svc svc\noptions ndots:5\n", "_s._tcp.etcd.svc");
    expect(await lookUpService("_s._tcp.etcd", resolver)).toMatchObject([{ name: "m1" }]);
    expect(resolver.asked).toEqual(["_s._tcp.etcd.ns.svc", "_s._tcp.etcd.svc"]);
  });

  it.each([
    ["_s._tcp.a", ["_s._tcp.a", "_s._tcp.a.corp"]],
    ["_s._tcp.a.", ["_s._tcp.a."]],
  ])("reports the failure of %s itself after asking for %j", async (name, asked) => {
    const resolver = buildResolver("search old\nsearch corp .\n");
    await expect(lookUpService(name, resolver)).rejects.toEqual(new Error(`no ${name}`));
    expect(resolver.asked).toEqual(asked);
  });
});
