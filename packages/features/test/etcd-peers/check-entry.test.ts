import { readFileSync } from "node:fs";
import { entryFromEtcd } from "@quorate/datadir";
import { InternalRaftRequest, RaftpbConfChange, RaftpbEntry } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { findRejectionReason } from "../../src/etcd-peers/check-entry.js";

type RecordedEntry = Readonly<{ as: string; hex: string }>;

const cluster = { etcdMinor: 5, isMember: (id: bigint) => id === 1n };
const key = Buffer.from("key");
const put = { request: { kind: "requestPut", value: { key } } };
const request = (parts: object): Uint8Array => InternalRaftRequest.encode({ header: { ID: 1n }, ...parts } as never);
const beside = (hex: string): Uint8Array => Buffer.concat([request({ put: { key } }), Buffer.from(hex, "hex")]);

describe("findRejectionReason", () => {
  it.each(["3.4.23", "3.5.33", "3.6.14", "3.7.1"])("admits every recorded entry of etcd %s", (version) => {
    const text = readFileSync(new URL(`../testdata/etcd-${version}.json`, import.meta.url), "utf8");
    const { entries } = JSON.parse(text) as { entries: RecordedEntry[] };
    expect(entries.length).toBeGreaterThan(20);
    for (const { as, hex } of entries) {
      const given = RaftpbEntry.create({ Type: as === "raftpb.ConfChange" ? 1 : 0, Data: Buffer.from(hex, "hex") });
      expect([hex, findRejectionReason(entryFromEtcd(given))]).toEqual([hex, undefined]);
    }
  });

  it.each([
    ["a put without a key", request({ put: {} }), /puts an empty key/],
    ["a transaction that writes a key twice", request({ txn: { success: [put, put] } }), /duplicate/],
    ["a lease without an ID", request({ leaseGrant: { TTL: 5n } }), /grants the lease 0/],
    ["two requests", request({ put: { key }, deleteRange: { key } }), /exactly one request/],
    ["Quorate's finish entry beside a put", beside("8ae20900"), /exactly one request/],
    ["a padded length", Buffer.from("a206020801" + "2285000a036b6579", "hex"), /encoding is not etcd's/],
    ["another cluster version", request({ clusterVersionSet: { ver: "3.7.0" } }), /cannot change/],
    ["a malformed version", request({ clusterVersionSet: { ver: "new" } }), /malformed/],
    ["attributes of a stranger", request({ clusterMemberAttrSet: { memberID: 2n, memberAttributes: {} } }), /unknown/],
  ])("refuses %s", (_, data, reason) => {
    expect(findRejectionReason({ kind: "normal", data }, cluster)).toMatch(reason);
  });

  it("refuses a peer URL that etcd cannot parse", () => {
    const Data = RaftpbConfChange.encode({ type: 2, nodeId: 1n, context: Buffer.from('{"id":1,"peerURLs":["x"]}') });
    expect(findRejectionReason(entryFromEtcd(RaftpbEntry.create({ Type: 1, Data })), cluster)).toMatch(/peer URLs/);
  });
});
