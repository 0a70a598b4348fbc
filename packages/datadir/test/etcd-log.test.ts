import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import { type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import { afterEach, describe, expect, it } from "vitest";
import { type MemberLog, readMemberLog } from "../src/member-log.js";
import { readEtcdLog } from "../src/etcd-log/read-etcd-log.js";
import { translateV2Request } from "../src/etcd-log/v2-request.js";
import { writeEtcdLog } from "../src/etcd-log/write-etcd-log.js";
import { removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

const entry = (index: number, data: string, term = 2): RaftpbEntry => ({
  Index: BigInt(index),
  Term: BigInt(term),
  Type: RaftpbEntryType.EntryNormal,
  Data: Uint8Array.from(Buffer.from(data)),
});

const buildLog = (entries: readonly RaftpbEntry[]): MemberLog => ({
  kind: "etcd",
  member: 7n as MemberId,
  cluster: 0xfedcba9876543210n as ClusterId,
  hardState: { term: 2 as Term, vote: 7n as MemberId, commit: 3 as LogIndex },
  snapshot: undefined,
  entries,
  tornBytes: 0,
});

/** Writes a log. @returns its directory and the path of its last file. */
function written(log: MemberLog): { directory: string; last: string } {
  const directory = `${scratchDirectory()}/wal`;
  writeEtcdLog(directory, log);
  return { directory, last: `${directory}/${readdirSync(directory).sort().at(-1)}` };
}

describe("writeEtcdLog and readEtcdLog", () => {
  it("write and read the same log", () => {
    const log = buildLog([entry(1, ""), entry(2, "two"), entry(3, "three", 3)]);
    expect(readMemberLog(written(log).directory)).toMatchObject(log);
  });

  it("begin another file when one is full", () => {
    const large = "x".repeat(33_000_000);
    const { directory } = written(buildLog([entry(1, large), entry(2, large), entry(3, "three")]));
    expect(readdirSync(directory).sort()).toEqual([
      "0000000000000000-0000000000000000.wal",
      "0000000000000001-0000000000000003.wal",
    ]);
    expect(readEtcdLog(directory, 3).entries.map(({ Index }) => Index)).toEqual([3n]);
  });
});

describe("readEtcdLog", () => {
  const log = buildLog([entry(1, "one"), entry(2, "two"), entry(3, "x".repeat(2000))]);

  it("leaves out what was not finished when the member died", () => {
    const { directory, last } = written(log);
    const bytes = readFileSync(last);
    // The last sectors were never written; etcd makes its files longer than they are full.
    bytes.fill(0, bytes.length - 1000);
    writeFileSync(last, Buffer.concat([bytes, Buffer.alloc(10_000)]));
    expect(readEtcdLog(directory, 0).entries.map(({ Index }) => Index)).toEqual([1n, 2n]);
  });

  it("takes later entries instead of earlier ones", () => {
    const { directory } = written(buildLog([entry(1, "one"), entry(2, "old"), entry(3, "old"), entry(2, "new", 3)]));
    const { entries } = readEtcdLog(directory, 0);
    expect(entries.map(({ Data }) => Buffer.from(Data ?? []).toString())).toEqual(["one", "new"]);
  });

  it.each<[string, RegExp, (path: string) => void]>([
    [
      "a changed byte",
      /^datadir\/corrupt: .*wal is corrupt: a record is damaged/,
      (path) => {
        const bytes = readFileSync(path);
        bytes[bytes.indexOf("one")] = 0x4f;
        writeFileSync(path, bytes);
      },
    ],
    [
      "another program's file",
      /^datadir\/corrupt/,
      (path) => writeFileSync(path, "a text that is no log at all".repeat(99)),
    ],
  ])("refuses %s", (_, wanted, corruption) => {
    const { directory, last } = written(log);
    corruption(last);
    expect(() => readEtcdLog(directory, 0)).toThrow(wanted);
  });

  it("says what is missing", () => {
    expect(() => readEtcdLog("/nowhere/wal", 0)).toThrow("/nowhere/wal does not exist");
    expect(() => readEtcdLog(scratchDirectory(), 0)).toThrow(/^datadir\/missing: .*\*\.wal/);
  });
});

describe("translateV2Request", () => {
  // Written by etcd 3.4.23.
  const attributes =
    "0881aaefdae7d0e8935112035055541a262f302f6d656d626572732f356135366263333235333264353132372f6174747269627574657322357b226e616d65223a226d31222c22636c69656e7455524c73223a5b22687474703a2f2f3132372e302e302e313a3333343030225d7d2800320038004800500058006000680070007800800100";
  const version =
    "0884aaefdae7d0e8935112035055541a0a2f302f76657273696f6e2205332e342e302800320038004800500058006000680070007800800100";

  it("finds a member's name and the cluster's version", () => {
    expect(translateV2Request(Buffer.from(attributes, "hex"))).toEqual({
      clusterMemberAttrSet: {
        memberID: 0x5a56bc32532d5127n,
        memberAttributes: { name: "m1", clientUrls: ["http://127.0.0.1:33400"] },
      },
    });
    expect(translateV2Request(Buffer.from(version, "hex"))).toEqual({ clusterVersionSet: { ver: "3.4.0" } });
  });

  it("leaves other requests alone", () => {
    expect(translateV2Request(Buffer.from("22080a026b3112027631a2060a0885aaefdae7d0e89351", "hex"))).toBeUndefined();
  });
});
