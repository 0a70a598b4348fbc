import { AlarmType } from "@quorate/proto";
import { LinkCondition, MemberCondition, PeerCondition, TraceSummary } from "@quorate/proto/internal";
import { splitAdvice } from "@quorate/proto/internal/advice";
import { describe, expect, it } from "vitest";
import { type Evidence, findProblems } from "../../src/diagnosis/find-problems.js";

const names = ["one", "two", "three"];

/** Three good members, the first of which leads, with what a test changes in them. */
function buildEvidence(changes: Partial<Record<string, Partial<MemberCondition>>> = {}, more: Partial<Evidence> = {}) {
  const members = names.map((memberName, at) => {
    const memberId = BigInt(at + 1);
    const peers = [1n, 2n, 3n]
      .filter((id) => id !== memberId)
      .map((id) => PeerCondition.create({ memberId: id, connected: true, roundTripUs: 500n }));
    const good = { memberId, memberName, leader: at === 0, syncs: 100n, syncMedianUs: 900n, syncMaxUs: 9000n, peers };
    return MemberCondition.create({ ...good, quotaBytes: 2_147_483_648n, ...changes[memberName] });
  });
  return { members, hasLeader: true, alarms: [], heartbeatMs: 100, slowRequests: [], nowMs: 0, ...more };
}

const sentencesOf = (evidence: Evidence): string[] => findProblems(evidence).map(({ sentence }) => sentence);

/** One end of a link, as the member with the other id sees it. */
const link = (memberId: bigint, change: Partial<PeerCondition>) => [
  PeerCondition.create({ memberId, connected: true, ...change }),
];

/** Members two and three have stopped. */
const refusing = [2n, 3n].map((memberId) =>
  PeerCondition.create({ memberId, link: LinkCondition.create({ state: "down", refusing: true }) }),
);

describe("a diagnosis", () => {
  it("finds no problem in a healthy cluster", () => {
    expect(findProblems(buildEvidence())).toEqual([]);
  });

  const cases: readonly (readonly [string, Evidence])[] = [
    [
      "The disk of member two is slow: median fsync latency is 60 ms, the maximum 1.25 s.",
      buildEvidence({ two: { syncMedianUs: 60_000n, syncMaxUs: 1_250_000n } }),
    ],
    [
      "The disk of member two had a latency spike: one fsync took 3 s, while the median is 0.9 ms.",
      buildEvidence({ two: { syncMaxUs: 3_000_000n } }),
    ],
    [
      "The disk of member two is stalled: the member has been waiting for it for 4 s.",
      buildEvidence({ two: { diskWaitUs: 4_000_000n } }),
    ],
    [
      "The disk of member three is full: it rejects writes that add data.",
      buildEvidence({ three: { diskFull: true } }),
    ],
    [
      "The database of member one is near its quota: 90 % of 2.1 GB are used.",
      buildEvidence({ one: { databaseBytes: 1_932_735_300n } }),
    ],
    [
      "3 watchers of member one cannot keep up: 5000 events are pending.",
      buildEvidence({ one: { slowWatchers: 3n, pendingEvents: 5000n } }),
    ],
    ["Member two was stalled for 2 s, which delayed its requests.", buildEvidence({ two: { busyMaxUs: 2_000_000n } })],
    [
      "The link between members one and two is slow: the round-trip time is 250 ms.",
      buildEvidence({ two: { peers: link(1n, { roundTripUs: 250_000n }) } }),
    ],
    [
      "The clocks of members one and three are 4.2 s apart.",
      buildEvidence({ three: { peers: link(1n, { clockDifferenceUs: -4_200_000n }) } }),
    ],
    [
      "The data of member two is inconsistent with the other members: the CORRUPT alarm blocks all writes.",
      buildEvidence({}, { alarms: [{ memberID: 2n, alarm: AlarmType.CORRUPT }] }),
    ],
    [
      "Put took 812 ms: 790 ms waiting for fdatasync on member two.",
      buildEvidence(
        {},
        {
          slowRequests: [
            TraceSummary.create({ explanation: "Put took 812 ms: 790 ms waiting for fdatasync on member two" }),
          ],
        },
      ),
    ],
  ];
  it.each(cases)("reports: %s", (sentence, evidence) => {
    expect(sentencesOf(evidence)).toEqual([sentence]);
    expect(findProblems(evidence)[0]?.advice).toMatch(/^[A-Z].{10,}/);
  });

  it("names no compaction that would be refused, and no command that would disarm CORRUPT", () => {
    const commandsWith = (more: Partial<Evidence>): string[] =>
      findProblems(buildEvidence({}, more))
        .filter(({ kind }) => kind === "quota-reached")
        .flatMap(({ advice }) => splitAdvice(advice).filter(({ kind }) => kind === "command"))
        .map(({ text }) => text.replace(/ --.*/, ""));
    const alarms = [{ memberID: 1n, alarm: AlarmType.NOSPACE }];
    expect(commandsWith({ alarms, uncompactedRevision: 7 })).toEqual(["compaction 7", "defrag", "alarm disarm"]);
    expect(commandsWith({ alarms })).toEqual(["defrag", "alarm disarm"]);
    expect(commandsWith({ alarms: [...alarms, { memberID: 2n, alarm: AlarmType.CORRUPT }] })).toEqual([]);
  });

  it("counts a member as behind by the entries that it has not applied", () => {
    const committedIndex = 9000n;
    const good = { committedIndex, appliedIndex: committedIndex };
    const evidence = buildEvidence({ one: good, two: good, three: { committedIndex, appliedIndex: 1000n } });
    expect(sentencesOf(evidence)).toEqual(["Member three is 8000 entries behind."]);
  });

  it("lists the worst problem first, and names the members that a quorum needs", () => {
    const lonely = { peers: refusing, leader: false };
    const away = { silent: true, peers: [] };
    const evidence = buildEvidence({ one: lonely, two: away, three: away }, { hasLeader: false });
    expect(findProblems(evidence).map(({ kind, advice }) => [kind, advice.slice(0, 41)])).toEqual([
      ["no-leader", "Start members two and three again: a majo"],
      ["member-away", "Restart it, or check its host and network"],
      ["member-away", "Restart it, or check its host and network"],
    ]);
  });

  const away = { silent: true, peers: [] };
  const alone = { peers: [] };

  it.each([true, false])("advises recovery, not removal, without a quorum (leader still known: %s)", (hasLeader) => {
    const [first] = findProblems(buildEvidence({ one: { peers: refusing }, two: away, three: away }, { hasLeader }));
    expect(first?.kind).toBe("no-leader");
    // The others may be a quorum behind a firewall that rejects connections.
    expect(first?.advice).toMatch(/firewall.*docs\/recovery.md/);
  });

  it("advises nothing destructive for silent members, whatever their links show", () => {
    const views = ["cut", "down", "unsteady", "good", "unknown"].flatMap((state) =>
      [true, false].map((connected) => ({
        connected,
        link: LinkCondition.create({ state, refusing: state === "down" }),
      })),
    );
    const scenes = views.flatMap((view) => {
      const heard = { peers: [2n, 3n].map((memberId) => PeerCondition.create({ memberId, ...view })) };
      return [heard, away, { ...heard, learner: true }].map((three) => ({ one: heard, two: away, three }));
    });
    const findings = scenes.flatMap((scene) => findProblems(buildEvidence(scene)));
    expect(findings.map(({ kind }) => kind)).toEqual(expect.arrayContaining(["member-away", "no-leader"]));
    expect(findings.filter(({ advice }) => /remove|replace|force|restore|delete/i.test(advice))).toEqual([]);
  });

  it("advises no restart for a member that may still be running", () => {
    expect(findProblems(buildEvidence({ one: alone, two: alone, three: away }))).toMatchObject([
      { kind: "member-away", advice: expect.stringMatching(/^Check its process, its CPU limit/) },
    ]);
  });

  it("blames no link for a frozen member to which one silent connection is still open", () => {
    const toThird = (connected: boolean) => ({
      peers: [
        PeerCondition.create({
          memberId: 3n,
          connected,
          link: { state: "cut", roundTripUs: 0n, receiving: false, refusing: false },
        }),
      ],
    });
    const findings = findProblems(buildEvidence({ one: toThird(false), two: toThird(true), three: away }));
    expect(findings).toMatchObject([{ kind: "member-away", memberIds: [3n] }]);
  });

  it("does not count learners towards a quorum", () => {
    const kindsOf = (evidence: Evidence) => findProblems(evidence).map(({ kind }) => kind);
    const learner = { ...away, learner: true };
    expect(kindsOf(buildEvidence({ one: alone, two: learner, three: learner }))).not.toContain("no-leader");
    expect(kindsOf(buildEvidence({ one: alone, two: away, three: { ...alone, learner: true } }))).toContain(
      "no-leader",
    );
  });

  it("does not say that the cluster has no leader when only the asked member has none", () => {
    const evidence = buildEvidence({ one: { leader: false }, two: { leader: true } }, { hasLeader: false });
    expect(sentencesOf(evidence)).toEqual([
      "Member one has no leader, although member two is the leader: it serves no writes and no linearizable reads.",
    ]);
  });

  it("does not blame the network for a round trip that a late main thread accounts for", () => {
    const peers = link(1n, { roundTripUs: 2_400_000n, clockDifferenceUs: 1_100_000n });
    const evidence = buildEvidence({ one: { delayMaxUs: 900_000n }, two: { peers, delayMaxUs: 2_000n } });
    expect(findProblems(evidence)).toEqual([]);
  });

  it("blames the network for a round trip far above the delays of the main threads", () => {
    const peers = link(1n, { roundTripUs: 250_000n });
    const evidence = buildEvidence({ one: { delayMaxUs: 20_000n }, two: { peers, delayMaxUs: 20_000n } });
    expect(findProblems(evidence).map(({ kind }) => kind)).toEqual(["slow-link"]);
  });

  it("blames the CPU for syncs that a late main thread accounts for", () => {
    const evidence = buildEvidence({ one: { syncMedianUs: 80_000n, delayMedianUs: 60_000n } });
    expect(findProblems(evidence)).toMatchObject([{ kind: "cpu-saturated", memberIds: [1n] }]);
  });

  it("does not blame the disk for a sync during which the process was stalled", () => {
    const evidence = buildEvidence({ two: { syncMaxUs: 3_000_000n, busyMaxUs: 2_900_000n } });
    expect(findProblems(evidence).map(({ kind }) => kind)).toEqual(["busy-member"]);
  });
});

it("blames the CPU limit of a throttled leader, and not its disk", () => {
  const syncs = { syncs: 100n, syncMedianUs: 95_000n, syncMaxUs: 1_200_000n, diskWaitUs: 3_000_000n };
  const one = { ...syncs, cpuLimitMillicores: 100n, cpuThrottledPercent: 80n };
  expect(findProblems(buildEvidence({ one }))).toMatchObject([
    { kind: "cpu-throttled", memberIds: [1n], sentence: expect.stringContaining("limit of 100m in 80 %") },
  ]);
  const withSlowDisk = findProblems(buildEvidence({ one: { ...one, syncMedianUs: 900_000n } }));
  expect(withSlowDisk.map(({ kind }) => kind)).toContain("slow-disk");
});
