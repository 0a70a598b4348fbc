import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type MemberId, silentLogger } from "@quorate/common";
import { expect } from "vitest";
import type { MemberOptions } from "../../../src/lifecycle/start/open-member.js";
import type { ClusterHarness } from "../../support/cluster-harness.js";
import { clusters } from "../../support/clusters.js";

export const [m1, m2, m3] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
export const value = "the value as it was written";
export const integrity = { scrubIntervalMs: 0, isAutoRepairOn: true };
/** The WAL drops its beginning, so that it cannot rebuild the database. */
export const shortLog = { snapshotCount: 5, segmentsKept: 3, segmentBytesMax: 4096, integrity };

async function startFilled(mustStart: ReturnType<typeof clusters>, options: Partial<MemberOptions> = {}, members = 3) {
  const lines: { member: MemberId; message: string; fields: Record<string, unknown> }[] = [];
  const logger = (member: MemberId) => {
    const note = (message: string, fields = {}) => void lines.push({ member, message, fields });
    return { ...silentLogger, info: note, warn: note, error: note };
  };
  const harness = await mustStart({ members, options: { ...shortLog, ...options }, logger });
  await harness.cluster.until(() => harness.founders.every((id) => harness.member(id).state.mvcc.isConverted));
  await harness.must(m1, "KV/Put", { key: "precious", value });
  for (let i = 0; i < 60; i++) await harness.must(m1, "KV/Put", { key: `k${i}`, value: `${i}`.repeat(150) });
  await harness.level();
  // A stop records a snapshot, which lets the WAL drop its old segments.
  await stop(harness, ...harness.founders);
  await harness.start(...harness.founders);
  return { harness, lines };
}

export const databaseOf = (harness: ClusterHarness, id: MemberId): string =>
  join(harness.cluster.machine(id).directory, "db");
export const conditionOf = (harness: ClusterHarness, id: MemberId) =>
  harness.cluster.find(id)?.member.core.integrity.condition();

export async function stop(harness: ClusterHarness, ...members: readonly MemberId[]): Promise<void> {
  for (const id of members) await harness.cluster.finished(harness.cluster.stop(id));
}

/** Alters the value in the file of a stopped member. */
export function corrupt(harness: ClusterHarness, id: MemberId): void {
  const text = readFileSync(databaseOf(harness, id), "latin1");
  expect(text).toContain(value);
  writeFileSync(databaseOf(harness, id), text.replaceAll(value, value.toUpperCase()), "latin1");
}

export async function restartCorrupted(harness: ClusterHarness, ...members: readonly MemberId[]): Promise<void> {
  await stop(harness, ...members);
  for (const id of members) corrupt(harness, id);
  await harness.start(...members);
}

export async function expectRepaired(harness: ClusterHarness, id: MemberId, repairs = 1n): Promise<void> {
  await harness.cluster.until(() => conditionOf(harness, id)?.repairs === repairs);
  await harness.cluster.finished(harness.member(id).ready);
  expect(await harness.must(id, "KV/Range", { key: "precious" })).toMatchObject({ kvs: [{ value }] });
  await harness.cluster.finished(harness.member(id).state.mvcc.scrub({}));
  expect(harness.member(id).state.alarms.list(0)).toEqual([]);
}

export async function scrub(harness: ClusterHarness, id: MemberId): Promise<void> {
  await harness.must(id, "Insight/Scrub", {});
  await harness.cluster.until(() => conditionOf(harness, id)?.scrubbing !== true);
}

export async function makeLeader(harness: ClusterHarness, id: MemberId): Promise<void> {
  await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID: id });
}

/** Starts clusters with data and short WALs, which are disposed after each test of the calling file. */
export function filledClusters() {
  const mustStart = clusters();
  return (options?: Partial<MemberOptions>, members?: number) => startFilled(mustStart, options, members);
}
