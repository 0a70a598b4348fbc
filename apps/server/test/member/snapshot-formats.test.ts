import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { hashKvOf, openDatabaseFile } from "@quorate/datadir";
import { readMeta } from "@quorate/datadir/internal";
import { SnapshotResponse } from "@quorate/proto";
import { Code, Metadata } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type Harness, memberId } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { pathOf } from "../support/method-codec.js";

const mustStart = harnesses();
let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/quorate-snapshot-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

async function fill(harness: Harness): Promise<void> {
  await harness.must("Lease/LeaseGrant", { ID: 7n, TTL: 1000n });
  for (const key of ["a", "b", "c", "a"]) await harness.must("KV/Put", { key, value: "x", lease: 7n });
  await harness.must("KV/DeleteRange", { key: "b" });
  await harness.must("KV/Compact", { revision: 3n });
  await harness.must("Maintenance/Alarm", { action: 1, memberID: memberId, alarm: 2 });
}

/** Fetches a snapshot into a file. @returns its path, after the digest was looked at. */
async function fetch(harness: Harness, metadata?: Metadata): Promise<string> {
  const call = harness.stream(pathOf("Maintenance/Snapshot"), new Uint8Array(0), { metadata });
  for (let ms = 0; !call.isOver && ms < 9000; ms += 10) await harness.advance(10);
  expect(call.status?.code).toBe(Code.OK);
  const blobs = call.take().map((message) => SnapshotResponse.decode(message).blob);
  const digest = blobs.pop();
  const data = Buffer.concat(blobs);
  expect(createHash("sha256").update(data).digest()).toEqual(Buffer.from(digest ?? []));
  const path = `${directory}/snapshot`;
  writeFileSync(path, data);
  return path;
}

describe("Maintenance.Snapshot", () => {
  it.each([
    ["a file of etcd's", "etcd", undefined],
    ["our own database when asked for it", "quorate", new Metadata([["quorate-snapshot-format", "sqlite"]])],
  ] as const)("sends %s, with everything in it", async (_, kind, metadata) => {
    const harness = await mustStart();
    await fill(harness);
    const snapshot = openDatabaseFile(await fetch(harness, metadata));
    expect(snapshot.kind).toBe(kind);
    const hash = await harness.must("Maintenance/HashKV", {});
    expect(hashKvOf(snapshot, undefined)).toEqual({ hash: hash.hash, revision: 6, compactRevision: 3 });
    const texts = (bucket: string): string[] =>
      [...snapshot.entries(bucket)].map(([key, value]) => Buffer.concat([key, Buffer.from("="), value]).toString());
    expect(texts("members")).toEqual([
      `${memberId.toString(16)}={"id":${memberId},"peerURLs":["http://localhost:2380"],"name":"one","clientURLs":["http://localhost:2379"]}`,
    ]);
    expect([...snapshot.entries("lease")]).toHaveLength(1);
    expect([...snapshot.entries("alarm")]).toHaveLength(1);
    expect(texts("cluster")).toEqual(["clusterVersion=3.7.0"]);
    const { index, term } = harness.member.state.mvcc.applied;
    expect(readMeta(snapshot)).toMatchObject({ appliedIndex: index, appliedTerm: term });
    snapshot.close();
    await harness.stop();
  });

  it("answers too many requests when a peer has taken its thread, and succeeds when repeated", async () => {
    const harness = await mustStart();
    const cancelled = Object.assign(new Error("cancelled"), { code: "mvcc/copy-cancelled" });
    vi.spyOn(harness.member.state.mvcc, "stream").mockRejectedValueOnce(cancelled);
    const call = harness.stream(pathOf("Maintenance/Snapshot"), new Uint8Array(0));
    await harness.advance(100);
    expect(call.status).toEqual({ code: Code.Unknown, message: "etcdserver: too many requests" });
    await fetch(harness);
  });

  it("refuses a format that it does not know", async () => {
    const harness = await mustStart();
    const metadata = new Metadata([["quorate-snapshot-format", "tar"]]);
    const call = harness.stream(pathOf("Maintenance/Snapshot"), new Uint8Array(0), { metadata });
    await harness.settle();
    expect(call.status).toEqual({
      code: Code.InvalidArgument,
      message: "etcdserver: quorate-snapshot-format is etcd or sqlite",
    });
  });
});
