import { type MemberId, silentLogger } from "@quorate/common";
import { analyzeCluster } from "@quorate/features/diagnosis";
import { assessWitness } from "@quorate/features/witness";
import type { DiagnoseResponse } from "@quorate/proto";
import {
  type Finding,
  IntegrityCondition,
  MemberCondition,
  PeerCondition,
  WitnessCondition,
  WitnessRecord,
} from "@quorate/proto/internal";
import { createMetrics } from "@quorate/telemetry";
import { describe, expect, it } from "vitest";
import { collectWitness } from "../../../src/metrics/collect-witness.js";
import type { ClusterHarness } from "../../support/cluster-harness.js";
import { m1, m2 } from "../integrity/support.js";
import { witnessedCluster } from "./witnessed-cluster.js";

const kindsOf = ({ findings }: { findings: Finding[] }): string[] => findings.map(({ kind }) => kind);
const causesOf = ({ analysis }: DiagnoseResponse) =>
  analysis?.causes
    .map(({ finding, symptoms }) => [finding?.kind, ...symptoms.map(({ kind }) => kind)])
    .map((kinds) => kinds.filter((kind) => kind !== "slow-request").join(" > "))
    .filter((text) => text !== "");

async function metricsOf(harness: ClusterHarness, id: MemberId): Promise<Record<string, number>> {
  const metrics = createMetrics({ grpcMethods: [], isExtensive: false, hasProcessMetrics: false });
  collectWitness(metrics, harness.member(id).core);
  const samples = (await harness.cluster.finished(metrics.expose({ withOwn: true }))).matchAll(
    /^quorate_witness_(\w+)\{.*\} (\d+)/gm,
  );
  return Object.fromEntries([...samples].map(([, name, value]) => [name, Number(value)]));
}

describe("the status of a witness", () => {
  it("is redundant while both members reach it, and empty after its removal", async () => {
    const { harness, cutOff, status, diagnose } = await witnessedCluster();
    expect(await status(m2)).toMatchObject({ url: "s3://bucket/prefix", redundant: true, findings: [] });
    expect(kindsOf(await diagnose())).toEqual([]);
    expect(await metricsOf(harness, m1)).toMatchObject({ redundant: 1, alone: 0, failing: 0 });

    cutOff.add(m2);
    const { redundant, findings } = await status(m1);
    expect([redundant, findings]).toMatchObject([false, [{ kind: "witness-unreachable", memberIds: [m2] }]]);
    expect(findings[0]?.sentence).toContain("no route to the store");
    expect(await metricsOf(harness, m2)).toMatchObject({ redundant: 0, failing: 1 });
    expect(await metricsOf(harness, m1)).toMatchObject({ redundant: 0, failing: 0 });

    await harness.must(m1, "Witness/Remove", {});
    expect(await status()).toMatchObject({ url: "", redundant: false, findings: [] });
    expect(await metricsOf(harness, m1)).toEqual({});
  });

  it("is not redundant two minutes after the store has become full, and nobody has asked", async () => {
    const { harness, cluster, store, status } = await witnessedCluster();
    expect(await metricsOf(harness, m1)).toMatchObject({ redundant: 1 });
    store.fault = () => "full";
    await cluster.advance(100_000);
    expect(await metricsOf(harness, m1)).toMatchObject({ redundant: 0, failing: 1 });
    expect((await status()).findings[0]?.sentence).toContain("could not claim if its peer failed: disk full");
    store.fault = () => undefined;
    expect(await status()).toMatchObject({ redundant: true });
  });

  it("is not redundant while a voter has stopped applying entries", async () => {
    const { members } = await (await witnessedCluster()).status();
    const halted = MemberCondition.create({ ...members[1], integrity: IntegrityCondition.create({ halted: true }) });
    const { redundant, findings } = assessWitness(members.with(1, halted), { hasLeader: true });
    expect([redundant, findings]).toMatchObject([false, [{ kind: "witness-unusable", memberIds: [m2] }]]);
  });

  it("follows a claim, the wait for the claimant, and its return", async () => {
    const { harness, cluster, status, diagnose } = await witnessedCluster();
    cluster.crash(m1, "power");
    await harness.must(m2, "KV/Put", { key: "alone" });
    await cluster.advance(2000);
    expect((await status(m2)).findings).toMatchObject([{ sentence: expect.stringContaining("m2 serves alone") }]);
    expect(await metricsOf(harness, m2)).toMatchObject({ redundant: 0, alone: 1, claims_total: 1 });
    const alone = await diagnose(m2);
    expect(causesOf(alone)).toEqual(["member-away > witness-alone"]);
    expect(alone.analysis?.causes[0]?.reactions).toEqual([expect.stringContaining("the witness accepted a claim")]);
    expect(alone.analysis?.risk).toBe("If member m2 fails too, the cluster loses its quorum.");

    cluster.crash(m2, "power");
    await cluster.finished(cluster.start(m1));
    await cluster.advance(3000);
    expect((await status()).findings.map(({ sentence }) => sentence)).toEqual([
      expect.stringMatching(
        /^Member m1 must wait for member m2: .* the writes that member m2 has acknowledged since \w/,
      ),
    ]);
    expect(causesOf(await diagnose())?.[0]).toBe("witness-waiting > no-leader");

    await harness.start(m2);
    await cluster.advance(10_000);
    expect(await status()).toMatchObject({ redundant: true });
  });

  it("logs the wait for a claimant once", async () => {
    const waits: unknown[] = [];
    const warn = (message: string, fields?: object): void => {
      if (message.startsWith("cannot claim")) waits.push(fields);
    };
    const { harness, cluster } = await witnessedCluster({ ...silentLogger, warn });
    cluster.crash(m1, "power");
    await harness.must(m2, "KV/Put", { key: "alone" });
    cluster.crash(m2, "power");
    await cluster.finished(cluster.start(m1));
    await cluster.advance(20_000);
    expect(waits).toMatchObject([{ "witness-record": 1 }]);
  });

  it("lists a leader's own claim, and reports the single voter that remains", async () => {
    const { harness, cluster, status, diagnose } = await witnessedCluster();
    cluster.crash(m2, "power");
    await harness.must(m1, "KV/Put", { key: "alone" });
    const changes = (await diagnose()).network?.leaderChanges;
    expect(changes?.[0]).toMatchObject({ leaderId: m1, previousId: m1, reason: "witness-claim" });
    await harness.must(m1, "Cluster/MemberRemove", { ID: m2 });
    expect((await status()).findings).toMatchObject([{ sentence: expect.stringContaining("m1 is the only voter") }]);
  });

  it("reports a record that is ahead of both members", async () => {
    const { appendRecord, status } = await witnessedCluster();
    appendRecord({ term: 99 });
    const ahead = { kind: "witness-unusable", sentence: expect.stringContaining("The witness is ahead") };
    expect((await status()).findings).toMatchObject([ahead, ahead]);
  });
});

describe("assessWitness", () => {
  const recordOf = (number: bigint, ...memberIds: bigint[]) =>
    WitnessRecord.create({ number, memberIds, logIndex: 50n });
  const member = (id: bigint, fields: Partial<MemberCondition>) =>
    MemberCondition.create({ memberId: id, memberName: `m${id}`, ...fields });
  const using = (id: bigint, fields: Partial<WitnessCondition> = {}) =>
    member(id, {
      witness: WitnessCondition.create({ id: "w", record: recordOf(0n, m1, m2), lastIndex: 50n, ...fields }),
    });
  const silent = member(m2, { silent: true });
  const unread = member(m1, { witness: WitnessCondition.create({ id: "w" }) });

  it.each([
    ["has not applied the addition", [using(m1), using(m2, { id: "former" })]],
    ["until it has read the witness", [unread, using(m2)]],
    ["until it has applied a membership change", [using(m1), using(m2, { obstacle: "pending-change" })]],
    ["m2 and its peer see the same witness: too old", [using(m1), using(m2, { unverified: "too old" })]],
    ["see different stores", [using(m1), using(m2, { obstacle: "different-stores", problem: "different" })]],
    ["m2 could not accept writes alone: its disk is full", [using(m1), { ...using(m2), diskFull: true }]],
    ["its disk is stalled", [using(m1), { ...using(m2), diskWaitUs: 3_000_000n }]],
    ["names only member m2", [using(m1), using(m2, { record: recordOf(1n, m2) })]],
    ["names only member m1", [using(m1, { record: recordOf(1n, m1, 7n) }), using(m2)]],
    ["names neither member", [using(m1, { record: recordOf(1n) }), using(m2)]],
    ["unknown whether member m2 could take over", [using(m1), silent]],
  ])("is not redundant: %s", (words, members) => {
    expect(assessWitness(members, { hasLeader: true })).toMatchObject({
      redundant: false,
      findings: [{ sentence: expect.stringContaining(words) }],
    });
  });

  it("ignores learners", () => {
    const members = [using(m1), using(m2), member(3n, { silent: true, learner: true })];
    expect(assessWitness(members, { hasLeader: true }).redundant).toBe(true);
  });

  it.each([
    [/since Thu, .* GMT\.$/, using(m1, { record: recordOf(1n, m2), obstacle: "not-current" })],
    [/GMT, and at least 8 earlier log entries\.$/, using(m1, { obstacle: "behind-record", lastIndex: 42n })],
    [/nothing, unless member m2 has claimed .* 7s ago\.$/, using(m1, { problem: "lost", checkedAgeUs: 7_200_000n })],
    [/nothing, unless member m2 has applied that change/, using(m1, { obstacle: "pending-change" })],
    [/any writes that member m2 has acknowledged alone\.$/, unread],
    [/see different stores .* acknowledged alone\.$/, using(m1, { obstacle: "different-stores" })],
  ])("says what forcing a waiting member would lose: %s", (loss, waiting) => {
    expect(assessWitness([waiting, silent], { hasLeader: false }).findings).toMatchObject([
      { kind: "witness-waiting", sentence: expect.stringMatching(loss) },
    ]);
  });

  it("does not say that a member must wait while it is about to claim", () => {
    expect(kindsOf(assessWitness([using(m1), silent], { hasLeader: false }))).toEqual(["witness-alone"]);
  });

  it("counts a claim in the risk of a slow link", () => {
    const riskOf = (second: MemberCondition): string | undefined => {
      const peers = [PeerCondition.create({ memberId: m2, connected: true, roundTripUs: 500_000n })];
      const members = [{ ...using(m1), peers }, second];
      const evidence = { members, hasLeader: true, alarms: [], heartbeatMs: 100, slowRequests: [], nowMs: 0 };
      return analyzeCluster(evidence).analysis?.risk;
    };
    expect(riskOf(using(m2))).toBe("Every write waits for a faulty link.");
    expect(riskOf(using(m2, { problem: "lost" }))).toBe("If member m1 fails too, the cluster loses its quorum.");
  });
});
