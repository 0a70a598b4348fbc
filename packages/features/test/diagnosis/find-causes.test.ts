import { finding } from "@quorate/core/condition";
import { AlarmType } from "@quorate/proto";
import {
  ExpiringCertificate,
  type Finding,
  LeaderChange,
  LinkCondition,
  MemberCondition,
  PeerCondition,
  ResourceCondition,
  TraceSummary,
} from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { analyzeCluster } from "../../src/diagnosis/diagnose.js";
import type { Evidence } from "../../src/diagnosis/find-problems.js";

type Scene = Readonly<{
  /** By the member's ID. Member 1 leads. */
  members?: Record<number, Partial<MemberCondition>>;
  /** The state of a link, as "1-2", and its round trip. */
  links?: Record<string, string>;
  roundTripUs?: bigint;
  more?: Partial<Evidence>;
  /** Of other features. */
  findings?: Finding[];
}>;

function judge({ members = {}, links = {}, roundTripUs = 400_000n, more, findings }: Scene) {
  const ids = [1, 2, 3];
  const viewOf = (id: number, peer: number): PeerCondition => {
    const state = links[[id, peer].sort().join("-")] ?? "good";
    const link = LinkCondition.create({
      state,
      roundTripUs: state === "good" ? 500n : roundTripUs,
      refusing: state === "down",
    });
    return PeerCondition.create({
      memberId: BigInt(peer),
      connected: state !== "down" && state !== "cut",
      roundTripUs: link.roundTripUs,
      link,
    });
  };
  const conditions = ids.map((id) => {
    const peers = members[id]?.silent ? [] : ids.filter((peer) => peer !== id).map((peer) => viewOf(id, peer));
    const good = { memberName: `m${id}`, leader: id === 1, syncs: 100n, syncMedianUs: 900n, quotaBytes: 1000n, peers };
    return MemberCondition.create({ memberId: BigInt(id), ...good, ...members[id] });
  });
  return analyzeCluster(
    {
      members: conditions,
      hasLeader: true,
      alarms: [],
      heartbeatMs: 100,
      slowRequests: [],
      nowMs: 1000,
      ...more,
    },
    findings,
  );
}

/** Each cause as "kind members: symptoms". */
const outline = (scene: Scene): string[] =>
  (judge(scene).analysis?.causes ?? []).map(({ finding, symptoms }) =>
    `${finding?.kind} ${finding?.memberIds}: ${symptoms.map(({ kind }) => kind).join(" ")}`.trim(),
  );

const resources = (given: Partial<ResourceCondition>) => ({ resources: ResourceCondition.create(given) });
const starved = {
  ...resources({ cpuWaitPercent: 60n, syncMedianUs: 300_000n }),
  syncMedianUs: 300_000n,
  busyMaxUs: 1_200_000n,
};
const slowRequestAt = (member: bigint, kind = "cpu") => ({
  slowRequests: [
    TraceSummary.create({ id: "a", explanation: "Slow", wait: { kind, memberIds: [member], durationUs: 1n } }),
  ],
});
const expired = (source: string) => ({ expiringCertificates: [ExpiringCertificate.create({ source, file: "a.crt" })] });
const slightlyLate = { ...resources({}), delayMaxUs: 45_000n };
const saturated = { ...resources({ cpuWaitPercent: 13n }), delayMaxUs: 150_000n };
const full = { databaseBytes: 1000n };

describe("the causes of a diagnosis", () => {
  it.each<[string, Scene, string[]]>([
    ["nothing", {}, []],
    ["one faulty link", { links: { "2-3": "lossy" } }, ["slow-link 2,3:"]],
    ["all links of a member", { links: { "1-2": "cut", "2-3": "cut" } }, ["cut-link 2: cut-link cut-link"]],
    ["a lossy link that looks cut", { links: { "1-2": "cut", "2-3": "lossy" } }, ["slow-link 2: cut-link slow-link"]],
    [
      "a member's links and one more",
      { links: { "1-2": "cut", "2-3": "cut", "1-3": "slow" } },
      ["cut-link 2: cut-link cut-link", "slow-link 1,3:"],
    ],
    [
      "a starved leader, whose disk and links look slow",
      { members: { 1: starved }, links: { "1-2": "slow", "1-3": "slow" }, more: slowRequestAt(1n) },
      ["cpu-saturated 1: slow-link slow-link busy-member slow-request"],
    ],
    [
      "a starved member with a disk that is far slower than that explains",
      { members: { 2: { ...starved, ...resources({ cpuWaitPercent: 60n, syncMedianUs: 900_000n }) } } },
      ["cpu-saturated 2: busy-member", "slow-disk 2:"],
    ],
    [
      "a starved member, and the slow links of another",
      { members: { 2: starved }, links: { "1-3": "slow", "2-3": "slow" } },
      ["cpu-saturated 2: busy-member", "slow-link 3: slow-link slow-link"],
    ],
    [
      "a host that all members share",
      { members: { 1: starved, 2: starved, 3: starved } },
      ["cpu-saturated 1,2,3: cpu-saturated cpu-saturated cpu-saturated busy-member busy-member busy-member"],
    ],
    [
      "a slow request that another member has caused",
      { members: { 2: starved }, more: slowRequestAt(3n) },
      ["cpu-saturated 2: busy-member", "slow-request 0:"],
    ],
    [
      "a large read at the end of a cut link",
      { links: { "1-2": "cut" }, more: slowRequestAt(2n, "work") },
      ["cut-link 1,2:", "slow-request 0:"],
    ],
    [
      "a request that has waited for the disk of a member with a slow link too",
      { members: { 2: { syncMedianUs: 90_000n } }, links: { "2-3": "lossy" }, more: slowRequestAt(2n, "disk") },
      ["slow-link 2,3:", "slow-disk 2: slow-request"],
    ],
    [
      "a missing leader while a learner is away",
      {
        members: { 1: { leader: false }, 3: { silent: true, learner: true } },
        links: { "1-3": "down", "2-3": "down" },
        more: { hasLeader: false },
      },
      ["no-leader :", "member-away 3:", "two-voters 1,2:"],
    ],
    [
      "a leader's disk that has recovered",
      { members: { 1: { syncMedianUs: 90_000n, ...resources({ syncMedianUs: 900n }) } } },
      [],
    ],
    [
      "the alarms of several members",
      { more: { alarms: [1n, 2n, 3n].map((memberID) => ({ memberID, alarm: AlarmType.NOSPACE })) } },
      ["quota-reached 1: quota-reached quota-reached"],
    ],
    [
      "a disk that has recovered",
      { members: { 2: { syncMedianUs: 90_000n, ...resources({ syncMedianUs: 900n }) } } },
      [],
    ],
    [
      "a lack of memory before a lesser fault",
      { members: { 3: resources({ memoryPressure: "critical" }) }, links: { "1-2": "cut" } },
      ["memory-pressure 3:", "cut-link 1,2:"],
    ],
    [
      "an expired peer certificate",
      { members: { 2: expired("peer-cert-file") }, links: { "1-2": "cut", "2-3": "cut" } },
      ["certificate-expired 2: cut-link cut-link"],
    ],
    [
      "an expired peer certificate, and the cut links of another member",
      { members: { 2: expired("peer-cert-file") }, links: { "1-3": "cut", "2-3": "cut" } },
      ["certificate-expired 2:", "cut-link 3: cut-link cut-link"],
    ],
    [
      "a slow link between members whose timers are a little late",
      { members: { 1: slightlyLate, 2: slightlyLate }, links: { "1-2": "slow" }, roundTripUs: 220_000n },
      ["slow-link 1,2:"],
    ],
    [
      "no link for the round trips between saturated members",
      { members: { 1: slightlyLate, 2: slightlyLate }, links: { "1-2": "unsteady" }, roundTripUs: 220_000n },
      [],
    ],
    [
      "a link with such round trips between idle members",
      { members: { 1: resources({}), 2: resources({}) }, links: { "1-2": "unsteady" }, roundTripUs: 220_000n },
      ["slow-link 1,2:"],
    ],
    [
      "a link whose round trip spans one pause of a starved member, and the backlog behind it",
      {
        members: { 1: resources({}), 2: { ...starved, delayMaxUs: 638_000n } },
        links: { "1-2": "good" },
        roundTripUs: 702_000n,
      },
      ["cpu-saturated 2: busy-member"],
    ],
    [
      "a link with longer round trips than the pauses of a starved member",
      {
        members: { 1: slightlyLate, 2: { ...starved, delayMaxUs: 900_000n } },
        links: { "1-2": "unsteady" },
        roundTripUs: 1_500_000n,
      },
      ["cpu-saturated 2: busy-member", "slow-link 1,2:"],
    ],
    [
      "no link for the stalls between saturated members",
      { members: { 2: saturated, 3: saturated }, links: { "2-3": "lossy" } },
      [],
    ],
    [
      "a lossy link between saturated members, one of which sends its clients away because of it",
      {
        members: { 2: saturated, 3: { ...saturated, service: { cause: "slow-link", leaderChanges: [] } } },
        links: { "2-3": "lossy" },
      },
      ["slow-link 2,3:"],
    ],
    [
      "a lossy link with one saturated end",
      { members: { 2: saturated }, links: { "2-3": "lossy" } },
      ["slow-link 2,3:"],
    ],
    [
      "a link that is far slower than its saturated ends explain",
      { members: { 2: saturated, 3: saturated }, links: { "2-3": "slow" }, roundTripUs: 1_200_000n },
      ["slow-link 2,3:"],
    ],
    [
      "an expired certificate that peers do not see",
      { members: { 2: expired("cert-file") }, links: { "1-2": "cut" } },
      ["certificate-expired 2:", "cut-link 1,2:"],
    ],
    [
      "the quota, once for all members",
      { members: { 1: full, 2: full, 3: full }, more: { alarms: [{ memberID: 1n, alarm: AlarmType.NOSPACE }] } },
      ["quota-reached 1: near-quota near-quota near-quota"],
    ],
    [
      "a lost quorum before the members that it lacks",
      { members: { 2: { silent: true }, 3: { silent: true } }, links: { "1-2": "down", "1-3": "down" } },
      ["no-leader :", "member-away 2:", "member-away 3:"],
    ],
  ])("name %s", (_, scene, expected) => {
    expect(outline(scene)).toEqual(expected);
  });

  it("say so when the evidence does not decide", () => {
    const limited = { ...starved, cpuLimitMillicores: 500n, cpuThrottledPercent: 4n };
    for (const scene of [{ links: { "1-2": "slow", "1-3": "slow", "2-3": "slow" } }, { members: { 2: limited } }])
      expect(judge(scene).analysis?.causes.map(({ finding }) => finding?.sentence)).toEqual([
        expect.stringContaining("does not decide"),
      ]);
  });

  it.each([
    [3, "cpu-throttled 2: cut-link cut-link"],
    [60, "member-away 2:"],
  ])("advise no restart for a silent member that reported a CPU shortage %i s ago", (seconds, cause) => {
    const starved = { hasCpuLimit: true, ageUs: BigInt(seconds * 1e6) };
    const peers = [PeerCondition.create({ memberId: 2n, link: LinkCondition.create({ state: "cut", starved }) })];
    const scene = { members: { 1: { peers }, 2: { silent: true }, 3: { peers } } };
    expect(outline(scene)).toEqual([cause]);
    expect(judge(scene).analysis?.causes[0]?.finding?.advice).toMatch(/^(Raise or remove|Check) its CPU limit/);
  });

  it("are as severe as their worst symptom", () => {
    const links = { "1-2": "cut", "1-3": "cut", "2-3": "cut" };
    const { analysis } = judge({ members: { 1: { leader: false } }, links, more: { hasLeader: false } });
    expect(analysis?.causes).toMatchObject([{ finding: { kind: "cut-link", severity: 2 } }]);
    expect(analysis?.causes[0]?.symptoms[0]?.kind).toBe("no-leader");
  });

  it("advise to fix a leader's slow disk, for which its clients would still wait after a transfer", () => {
    expect(judge({ members: { 1: { syncMedianUs: 90_000n } } }).analysis?.causes).toMatchObject([
      {
        finding: { kind: "slow-disk", advice: expect.stringContaining("--wal-dir") },
        symptoms: [{ kind: "leader-should-move", advice: expect.stringContaining("move-leader") }],
      },
    ]);
  });

  const slowDisk = { syncMedianUs: 90_000n };
  it.each<[string, Scene]>([
    ["is down", { members: { 3: { silent: true } }, links: { "1-3": "down", "2-3": "down" } }],
    ["is a learner", { members: { 3: { learner: true } } }],
    ["has a slow disk too", { members: { 3: slowDisk } }],
    ["has a disk that has just become slow", { members: { 3: resources(slowDisk) } }],
    ["has a stalled disk", { members: { 3: { diskWaitUs: 2_000_000n } } }],
    ["has a full disk", { members: { 3: { diskFull: true } } }],
    ["is short of CPU time", { members: { 3: resources({ cpuWaitPercent: 60n }) } }],
    ["cannot reach the second", { links: { "2-3": "cut" } }],
    ["has a slow link to the second", { links: { "2-3": "slow" } }],
  ])("advise no transfer for a leader's slow disk if the third member %s", (_, scene) => {
    const { findings, analysis } = judge({ ...scene, members: { 1: slowDisk, ...scene.members } });
    expect(findings.map(({ kind }) => kind)).not.toContain("leader-should-move");
    const cause = analysis?.causes.find(({ finding }) => finding?.kind === "slow-disk" && finding.memberIds[0] === 1n);
    expect(cause?.finding?.advice).toContain("--wal-dir");
  });

  it("advise no transfer to a member that the leader cannot reach", () => {
    expect(
      judge({ members: { 1: slowDisk }, links: { "1-2": "cut" } }).findings.map(({ advice }) => advice),
    ).toContainEqual(expect.stringMatching(/move-leader 3 /));
  });

  it("advise to free a leader's full disk, which a transfer does not do", () => {
    expect(judge({ members: { 1: { syncMedianUs: 90_000n, diskFull: true } } }).analysis?.causes).toMatchObject([
      { finding: { kind: "disk-full", advice: expect.stringContaining("Free some disk space") } },
    ]);
  });

  it("advise to disarm the alarm after a prefix has filled the quota", () => {
    const words = { severity: 1, kind: "prefix-fills-quota", sentence: "", advice: "Delete.", about: [1n] } as const;
    const adviceWith = (alarms: Evidence["alarms"]) =>
      judge({ findings: [finding(words)], more: { alarms } }).analysis?.causes.map((one) => one.finding?.advice);
    expect(adviceWith([{ memberID: 1n, alarm: AlarmType.NOSPACE }])).toEqual([
      expect.stringMatching(/^Delete\. .*"quoratectl defrag .*"quoratectl alarm disarm"/),
    ]);
    expect(adviceWith([])).toEqual(["Delete."]);
  });

  it("do not call a slow link cut", () => {
    expect(judge({ links: { "1-2": "cut", "2-3": "slow" } }).analysis?.causes[0]?.finding?.sentence).toBe(
      "All links of member m2 to the other members are cut or slow.",
    );
  });

  it("have the response of a member that has lost its quorum through no fault of its own", () => {
    const members = {
      1: { service: { cause: "no-quorum", leaderChanges: [] } },
      2: { silent: true },
      3: { silent: true },
    };
    const { analysis, findings } = judge({ members, links: { "1-2": "down", "1-3": "down" } });
    const response = "Member m1 sends its clients to other members because it reaches no quorum.";
    expect(analysis?.causes.map(({ reactions }) => reactions)).toEqual([[response], [], []]);
    expect(findings.at(-1)?.advice).toContain(response);
  });

  it.each([
    [9, "before it", [{ kind: "disk", peerId: 0n, timeUs: 0n }], 1],
    [11, "before it", [{ kind: "disk", peerId: 0n, timeUs: 0n }], 0],
    [0.5, "after it", [{ kind: "disk", peerId: 0n, timeUs: 2_000_000n }], 0],
    [0.5, "at an unknown time", [], 1],
    [2, "at an unknown time", [], 0],
  ])("judge a leader change of %d minutes ago by a fault that began %s", (minutes, _, onsets, count) => {
    const leaderChanges = [LeaderChange.create({ term: 3n, leaderId: 1n, previousId: 2n, reason: "timeout" })];
    const members = { 2: { diskWaitUs: 2_000_000n, onsets, service: { cause: "none", leaderChanges } } };
    expect(judge({ members, more: { nowMs: minutes * 60_000 } }).analysis?.causes[0]?.reactions).toHaveLength(count);
  });

  it.each<[string, Partial<MemberCondition>, string]>([
    ["cpu-saturated", resources({ cpuWaitPercent: 60n }), "cpu"],
    ["memory-pressure", resources({ memoryPressure: "high" }), "memory"],
    ["disk-stalled", { diskWaitUs: 2_000_000n }, "disk"],
  ])("have a stall and a slow request as symptoms of %s only if that came first", (cause, condition, kind) => {
    const from = (timeUs: bigint) => {
      const stall = { busyMaxUs: 2_000_000n, busyMaxTimeUs: 10_000_000n, onsets: [{ kind, peerId: 0n, timeUs }] };
      const slowRequests = slowRequestAt(2n, "stalled").slowRequests.map((one) => ({
        ...one,
        startUs: 10_000_000n,
        durationUs: 2_000_000n,
      }));
      return outline({ members: { 2: { ...condition, ...stall } }, more: { slowRequests, nowMs: 30_000 } });
    };
    expect(from(9_000_000n)).toEqual([`${cause} 2: busy-member slow-request`]);
    expect(from(20_000_000n)).toEqual([`${cause} 2:`, "busy-member 2: slow-request"]);
  });

  it.each([
    [25, ["dominant-client 2: busy-member"]],
    [10, ["dominant-client 2:", "busy-member 2:"]],
  ])("judge a stall of 20 s ago by a client that has dominated for %i s", (firstAgoSeconds, expected) => {
    const words = { severity: 1, kind: "dominant-client", sentence: "", advice: "", about: [2n] } as const;
    const members = { 2: { busyMaxUs: 2_000_000n, busyMaxTimeUs: 10_000_000n } };
    expect(outline({ members, findings: [finding(words, { firstAgoSeconds })], more: { nowMs: 30_000 } })).toEqual(
      expected,
    );
  });

  it("allow for the clock of a member that is ahead", () => {
    const leaderChanges = [LeaderChange.create({ term: 3n, leaderId: 1n, previousId: 2n, reason: "disk-stalled" })];
    const members = {
      1: { peers: [PeerCondition.create({ memberId: 2n, connected: true, clockDifferenceUs: 30_000_000n })] },
      2: {
        diskWaitUs: 2_000_000n,
        onsets: [{ kind: "disk", peerId: 0n, timeUs: 29_000_000n }],
        service: { cause: "none", leaderChanges },
      },
    };
    expect(judge({ members }).analysis?.causes[0]?.reactions).toEqual([expect.stringContaining("became the leader")]);
  });

  it("have the cluster's response to them, and not that to another cause", () => {
    const leaderChanges = [LeaderChange.create({ term: 3n, leaderId: 1n, previousId: 2n, reason: "cpu-starved" })];
    const members = {
      2: { ...starved, service: { cause: "none", leaderChanges } },
      3: { diskFull: true, service: { cause: "disk-full", leaderChanges: [] } },
    };
    expect(judge({ members }).analysis?.causes.map(({ reactions }) => reactions)).toEqual([
      ["Member m3 sends its clients to other members because its disk is full."],
      [expect.stringContaining("Member m1 became the leader because member m2 was short of CPU time")],
    ]);
  });
});
