import { anonymousCaller } from "@quorate/core/contract";
import { createFlow, type Flow } from "@quorate/core/schedule";
import { PutRequest, TxnRequest } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { identityOf } from "../../src/usage/client-identity.js";
import { findDominantClients } from "../../src/usage/dominant-clients.js";
import { firstKeyOf, prefixOf } from "../../src/usage/key-prefix.js";
import { LoadCounter, rowsMax } from "../../src/usage/load-counter.js";
import { mainPrefixes, sumOfPeriods, keepHeaviestRows } from "../../src/usage/load-period.js";
import { LoadTable, sortedByWeight } from "../../src/usage/load-table.js";

const flowOf = (userAgent: string, address = "10.0.0.1", name = ""): Flow =>
  createFlow({ id: 1, address, certificateName: name, userAgent });

describe("prefixes", () => {
  it.each([
    ["/registry/pods/default/web-0", "/registry/pods/"],
    ["/registry/pods/", "/registry/pods/"],
    ["/registry/minions/node-1", "/registry/minions/"],
    ["/registry/cilium.io/ciliumendpoints/default/web-0", "/registry/cilium.io/ciliumendpoints/"],
    ["/service/orders/members/pg-1", "/service/orders/"],
    ["/service/orders/leader", "/service/orders/"],
    ["jobs/6f1e2d3c-0a4b-4c5d-8e9f-001122334455/state", "jobs/"],
    ["/users/42/name", "/users/"],
    ["user:42:name", "user:"],
    ["key000123", "key"],
    ["/lock", "/lock"],
    ["\0", ""],
  ])("counts %j toward %j", (key, prefix) => {
    expect(prefixOf(Buffer.from(key))).toBe(prefix);
  });

  it("finds the key of a nested transaction, and accepts a truncated one", () => {
    const put = { kind: "requestPut", value: PutRequest.create({ key: Buffer.from("/a/b") }) } as const;
    const inner = { kind: "requestTxn", value: TxnRequest.create({ failure: [{ request: put }] }) } as const;
    const whole = TxnRequest.encode({ success: [{ request: inner }] });
    const rest = {
      serial: 1,
      caller: anonymousCaller,
      serializable: true,
      newestRevision: undefined,
      trace: undefined,
    };
    const keyOf = (request: Uint8Array) =>
      Buffer.from(firstKeyOf({ kind: "read-txn", request, ...rest }) ?? []).toString();
    expect(keyOf(whole)).toBe("/a/b");
    for (let length = 0; length < whole.length; length++) expect("/a/b").toContain(keyOf(whole.subarray(0, length)));
  });
});

describe("LoadTable", () => {
  it("finds a key with 1% of the load that comes late among a million, in bounded memory", () => {
    const table = new LoadTable(rowsMax);
    let sizeMax = 0;
    for (let n = 0; n < 1_000_000; n++) {
      table.rowOf(`client ${n}`).requests += n < rowsMax ? 50 : 1;
      if (n >= 500_000 && n % 100 === 0) table.rowOf("heavy").requests++;
      sizeMax = Math.max(sizeMax, table.rows.size);
    }
    const { rows, total } = table.take();
    expect(sizeMax).toBe(rowsMax);
    expect(sortedByWeight(rows)[0]).toMatchObject(["heavy", { requests: 5000 }]);
    expect(total.requests).toBe(1_005_000 + 49 * rowsMax);
  });
});

describe("LoadCounter", () => {
  it("estimates the prefixes of a flood, and counts a light client beside it exactly", () => {
    const counter = new LoadCounter();
    const [flood, light] = [flowOf("flood"), flowOf("light")];
    const seconds = Array.from({ length: 60 }, () => {
      for (let n = 0; n < 40_000; n++) {
        counter.add(flood, n % 4 === 0 ? "/a/" : "/b/", 1, 0, 0, 0.004);
        if (n % 1000 === 0) counter.add(light, "/light/", 1, 0, 0, 0.004);
      }
      counter.add(flood, "/list/", 1, 0, 0, 20);
      return counter.take();
    });
    const { clients, prefixes } = sumOfPeriods(seconds);
    expect(sortedByWeight(clients).map(([, { requests }]) => requests)).toEqual([2_400_060, 2400]);
    expect((prefixes.get("/a/")?.requests ?? 0) / 600_000).toBeCloseTo(1, 1);
    expect((prefixes.get("/b/")?.requests ?? 0) / 1_800_000).toBeCloseTo(1, 1);
    expect([prefixes.get("/light/")?.requests, prefixes.get("/list/")?.timeMs]).toEqual([2400, 1200]);
  });

  it("estimates the number of requests also when their time comes in separate events", () => {
    const counter = new LoadCounter();
    const flow = flowOf("app");
    for (let n = 0; n < 2000; n++) {
      counter.add(flow, "/a/", 1, 20, 0, 0);
      counter.add(flow, "/a/", 0, 0, 0, 0.5);
    }
    expect(Math.abs((counter.take().prefixes.get("/a/")?.requests ?? 0) - 2000)).toBeLessThan(300);
  });

  it("reports the parent of a million light prefixes", () => {
    const counter = new LoadCounter();
    const flow = flowOf("app");
    const seconds = Array.from({ length: 10 }, (_, second) => {
      for (let n = 0; n < 100_000; n++) counter.add(flow, `/tenants/t${second}-${n}/`, 1, 0, 0, 0.004);
      return keepHeaviestRows(counter.take());
    });
    const period = keepHeaviestRows(sumOfPeriods(seconds));
    expect(period.prefixes.size).toBe(64);
    expect(sortedByWeight(period.prefixes)[0]?.[0]).toBe("/tenants/");
    expect([...mainPrefixes(period).values()]).toEqual(["/tenants/"]);
  });
});

describe("findDominantClients", () => {
  type Work = readonly [flow: Flow, ms: number];
  const repeated = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));
  const [a, b, c] = ["a", "b", "c"].map(
    (userAgent) =>
      (ms: number): Work => [flowOf(userAgent), ms],
  ) as [Of, Of, Of];
  type Of = (ms: number) => Work;
  const handshakes = () => repeated(100, (): Work => [flowOf(""), 4]);

  it.each<[string, Work[][], string[]]>([
    ["light load", repeated(60, () => [a(60)]), []],
    ["even load", repeated(60, () => [a(300), b(250), c(200)]), []],
    ["even load of which one client ends last", [...repeated(9, () => [a(400), b(400)]), [a(800)]], []],
    ["clients that take turns", repeated(12, (at) => [([a, b, c][at % 3] as Of)(500)]), []],
    ["a flood", repeated(8, () => [a(600), b(5)]), ["a"]],
    ["one large request after an import", [...repeated(9, () => [a(800)]), [b(400), c(3)], [c(3)]], ["b", "a"]],
    ["reconnects", [handshakes(), [...handshakes(), ...repeated(150, () => a(0.1)), b(1)]], ["a"]],
    ["handshakes without requests beside another client", [[...handshakes(), b(1)]], [""]],
    ["logins on new connections", [[a(300), [flowOf("a", "10.0.0.1", "eve:"), 1]]], ["eve:a"]],
  ])("judges %s", (_, seconds, expected) => {
    const counter = new LoadCounter();
    const periods = seconds.map((works, at) => {
      for (const [flow, ms] of works) counter.add(flow, undefined, flow.connection.userAgent ? 1 : 0, 0, 0, ms);
      return { agoSeconds: seconds.length - at, period: counter.take() };
    });
    const named = findDominantClients(periods).map(({ key }) => identityOf(key));
    expect(named.map(({ name, userAgent }) => name + userAgent)).toEqual(expected);
  });
});
