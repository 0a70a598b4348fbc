import { services } from "@quorate/proto";
import { expect, it } from "vitest";
import { type Rpc, rpcs } from "../src/index.js";
import { effectOf, methodEffects } from "../src/method-effects.js";
import { buildClient, errorOf, until } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";
import { FaultyProxy } from "./fake/proxy.js";

const methods = [...services.values()].flatMap((service) => service.methods);

it("classifies exactly the methods of the API", () => {
  expect(Object.keys(methodEffects).sort()).toEqual(methods.map(({ path }) => path).sort());
  expect(effectOf("/later.Service/Method")).toBe("write");
});

it("has no stream that writes, because streams are reopened without consulting the table", () => {
  expect(methods.filter(({ path, serverStreaming }) => serverStreaming && effectOf(path) === "write")).toEqual([]);
});

it("overrides the table only for methods whose effect depends on the request", () => {
  const overridden = Object.values(rpcs).filter(({ path, effect }) => effect !== effectOf(path));
  const either = Object.entries(methodEffects).filter(([, effect]) => effect === "either");
  expect(overridden.map(({ path }) => path).sort()).toEqual(either.map(([path]) => path).sort());
});

it.each([
  "backupNow",
  "scrub",
  "repair",
  "migrationFinish",
  "witnessAdd",
  "witnessRemove",
  "compact",
  "defragment",
  "alarm",
  "moveLeader",
  "downgrade",
  "memberAdd",
  "memberRemove",
  "memberUpdate",
  "memberPromote",
  "authEnable",
  "userAdd",
] as const)("sends %s once when its connection is reset", async (name) => {
  const rpc = rpcs[name] as Rpc<object, unknown>;
  await using member = await FakeMember.start();
  await using proxy = await FaultyProxy.start(member.port);
  await using client = buildClient(proxy);
  member.handlers.set(rpc.path, () => (member.count(rpc.path) === 1 ? "silent" : {}));
  const failed = errorOf(client.call(rpc, {}));
  await until(() => member.count(rpc.path) === 1);
  proxy.reset();
  expect(await failed).toMatchObject({ code: "etcd/unavailable", mayHaveRun: true });
  expect(member.count(rpc.path)).toBe(1);
});
