import { describe, expect, it } from "vitest";
import { V2Keyspace } from "../src/etcd-log/v2-keyspace.js";
import { v2 } from "./etcd-directory.js";

const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...varint(value / 128n)];
const number = (field: number, value: bigint) => [...varint(BigInt(field * 8)), ...varint(value)];
const text = (field: number, value: string) => [field * 8 + 2, value.length, ...Buffer.from(value)];
const start = Date.UTC(2026, 0);
const nanoseconds = (seconds: number) => BigInt(start + seconds * 1000) * 1_000_000n;

const value = (content: string) => text(4, content);
const ifValue = (content: string) => text(6, content);
const ifIndex = (index: bigint) => number(7, index);
const expiresAt = (seconds: number) => number(9, nanoseconds(seconds));
const [directory, ifExists, ifAbsent, refresh] = [number(5, 1n), number(8, 1n), number(8, 0n), number(17, 1n)];
const request =
  (method: string) =>
  (key: string, ...fields: number[][]) =>
    v2(method, `/1${key}`, fields.flat()).Data as Uint8Array;
const [put, post, remove] = [request("PUT"), request("POST"), request("DELETE")];
const sync = (seconds: number) => v2("SYNC", "", number(15, nanoseconds(seconds))).Data as Uint8Array;

function keysAfter(requests: readonly Uint8Array[], keyspace = new V2Keyspace({}, 0)): readonly string[] {
  for (const data of requests) keyspace.apply(data);
  return keyspace.keys;
}

describe("V2Keyspace", () => {
  it.each<[string, Uint8Array[], string[]]>([
    ["an expiry", [put("/a", expiresAt(1)), put("/b", expiresAt(3)), sync(2)], ["/b"]],
    ["the expiry of a directory", [put("/d", directory, expiresAt(1)), put("/d/a"), sync(2)], []],
    ["a put that removes a TTL", [put("/a", expiresAt(1)), put("/a"), sync(2)], ["/a"]],
    ["a refresh", [put("/a", expiresAt(1)), put("/a", refresh, expiresAt(3)), sync(2)], ["/a"]],
    ["the value after a refresh", [put("/a", value("x")), put("/a", refresh), remove("/a", ifValue("x"))], []],
    ["a deletion of another value", [put("/a", value("x")), remove("/a", ifValue("y"))], ["/a"]],
    ["deletions by index", [put("/a"), put("/b"), remove("/a", ifIndex(2n)), remove("/b", ifIndex(2n))], ["/a"]],
    ["writes to absent keys", [put("/a", ifExists), put("/b", ifValue("x")), put("/c", refresh)], []],
    ["a refused creation", [put("/a", expiresAt(1)), put("/a", ifAbsent), sync(2)], []],
    ["a key below a key", [put("/a"), put("/a/b")], ["/a"]],
    ["a deletion of a full directory", [put("/d/a"), remove("/d", directory)], ["/d/a"]],
    ["a queue", [post("/q"), post("/q"), remove("/q/00000000000000000001")], ["/q/00000000000000000002"]],
  ])("follows %s", (_, requests, keys) => {
    expect(keysAfter(requests)).toEqual(keys);
  });

  it("continues from a snapshot", () => {
    const Children = {
      a: { ExpireTime: new Date(start).toISOString() },
      b: { Value: "x", ModifiedIndex: 7 },
      c: { ExpireTime: "0001-01-01T00:00:00Z" },
    };
    const keyspace = new V2Keyspace({ Children: { 1: { Children }, 2: { Children: { enabled: {} } } } }, 9);
    expect(keysAfter([sync(1), remove("/b", ifValue("x"), ifIndex(7n))], keyspace)).toEqual(["/c"]);
  });

  it("takes a deletion to succeed when only the unknown index could refute it", () => {
    const requests = [put("/a"), remove("/a", ifIndex(70n)), post("/q"), remove("/q/00000000000000000072")];
    expect(keysAfter(requests, new V2Keyspace())).toEqual([]);
  });
});
