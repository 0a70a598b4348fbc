import type { MemberId } from "@quorate/common";
import type { InterruptionKind } from "@quorate/core/tracing";
import { describe, expect, it } from "vitest";
import { attributeWaits, longestCause } from "../../src/diagnosis/attribute-waits.js";

type Recorded = readonly [kind: InterruptionKind, startMs: number, endMs: number, peer?: number];
/** What each member that has responded has recorded, and the leader that member 2 learns of after member 1. */
type Scene = Readonly<{
  by: Record<number, readonly Recorded[]>;
  next?: readonly [leader: number, sinceMs: number, reason?: string];
}>;

const id = (member: number): MemberId => BigInt(member) as MemberId;

/** The longest cause of a read that has waited at member 2 from 0 to 1,000 ms. */
function explain({ by, next }: Scene): string {
  const interruptions = new Map(
    Object.entries(by).map(([member, all]) => [
      id(Number(member)),
      all.map(([kind, startMs, endMs, peer]) => ({
        kind,
        startMs,
        endMs,
        peer: peer === undefined ? undefined : id(peer),
      })),
    ]),
  );
  const leaders = [[1, -5000] as const, ...(next ? [next] : [])].map(([leader, sinceMs, reason], term) => ({
    leader: id(leader),
    term,
    sinceMs,
    reason,
  }));
  const stage = {
    kind: "other",
    description: "as usual",
    culprits: [],
    members: [id(2)],
    needsLeader: true,
    disks: [id(2)],
  } as const;
  const view = { self: id(2), voters: { ids: [1, 2, 3].map(id) }, nameOf: (member: MemberId) => `m${member}` };
  const stretches = attributeWaits([{ ...stage, startMs: 0, endMs: 1000 }], {
    ...view,
    interruptions,
    leaders,
    startMs: 0,
    endMs: 1000,
  });
  expect(stretches.reduce((sum, { ms }) => sum + ms, 0)).toBe(1000);
  const { ms, description, kind, culprits } = longestCause(stretches) ?? {};
  return `${ms} ${description} [${kind} ${culprits}]`;
}

const election = "900 waiting for the election of member m3, because leader m1";
const slowLink = "1000 waiting for the slow or lossy link between member m2 and member m1 [link 2,1]";
const late: Recorded = ["link-late", 0, 1000, 1];
const reported: Recorded = ["peer-starved", 0, 1000, 1];
const restarted: Recorded = ["down", -9000, 5000];
const cutOff = [1, 3].map((peer): Recorded => ["link-cut", 0, 1000, peer]);

describe("attributeWaits", () => {
  it.each<[string, Scene]>([
    ["1000 as usual [other ]", { by: { 2: [["link-cut", 0, 1000, 3]], 3: [["starved", 0, 1000]] } }],
    [`${election} did not respond [election 1]`, { by: { 2: [["link-cut", 400, 1000, 1]] }, next: [3, 900] }],
    // A leader that has handed over was running, and so was one that has recorded the cut link too.
    [
      `${election} had a cut link to member m2 [election 1]`,
      { by: { 2: [["link-cut", 400, 1000, 1]] }, next: [3, 900, "transfer"] },
    ],
    [
      `${election} had a cut link to member m2 [election 1]`,
      { by: { 1: [["link-cut", 400, 1000, 2]], 2: [["link-cut", 400, 1000, 1]] }, next: [3, 900] },
    ],
    [
      `${election} did not respond [election 1]`,
      {
        by: {
          1: [
            ["stalled", 0, 900],
            ["link-cut", 900, 1000, 2],
          ],
          2: [["link-cut", 400, 1000, 1]],
        },
        next: [3, 900],
      },
    ],
    [`${election} responded late to member m2 [election 1]`, { by: { 2: [late] }, next: [3, 900, "transfer"] }],
    [
      `${election} had reported a shortage of CPU time [election 1]`,
      { by: { 2: [reported] }, next: [3, 900, "transfer"] },
    ],
    [
      `${election} had reported a shortage of CPU time, or had a cut link to member m2 [election 1]`,
      { by: { 2: [reported, ["link-cut", 400, 1000, 1]] }, next: [3, 900, "transfer"] },
    ],
    [`${election} had stopped [election 1]`, { by: { 2: [["peer-stopped", 0, 1000, 1]] }, next: [3, 900] }],
    [
      `${election} was short of CPU time [election 1]`,
      { by: { 1: [["starved", 0, 500]], 2: [["leaderless", 0, 900]] }, next: [3, 900] },
    ],
    [
      `${election} had a stalled disk [election 1]`,
      { by: { 1: [["disk", -900, 900]], 2: [["leaderless", 0, 900]] }, next: [3, 900] },
    ],
    ["1000 waiting for a leader election [election ]", { by: { 2: [["leaderless", 0, 1000]] } }],
    [
      "800 waiting for leader m1, which member m2 could not reach [unreachable 2,1]",
      { by: { 2: [["link-cut", 200, 1000, 1]] } },
    ],
    [
      "1000 waiting for a quorum, because member m2 could not reach members m1 and m3 [unreachable 2,1,3]",
      {
        by: {
          2: [
            ["link-cut", 0, 1000, 1],
            ["peer-stopped", 0, 1000, 3],
          ],
        },
      },
    ],
    [slowLink, { by: { 1: [], 2: [late] } }],
    ["1000 waiting for member m1, which responded late to member m2 [unreachable 2,1]", { by: { 2: [late] } }],
    [
      "1000 waiting for member m1, which was short of CPU time [cpu 1]",
      { by: { 1: [["starved", 0, 400]], 2: [late] } },
    ],
    // Member 1 is too slow to tell its own record.
    ["1000 waiting for member m1, which had reported a shortage of CPU time [cpu 1]", { by: { 2: [reported] } }],
    [
      slowLink,
      {
        by: {
          2: [
            ["link-late", 0, 600, 1],
            ["link-slow", 600, 1000, 1],
          ],
        },
      },
    ],
    [`${election} did not respond [election 1]`, { by: { 2: [reported] }, next: [3, 900] }],
    [`${election} had slow links [election 1]`, { by: { 2: [["link-slow", 0, 1000, 1]] }, next: [3, 900] }],
    // Its own record outweighs its reports.
    [slowLink, { by: { 1: [], 2: [reported] } }],
    ["1000 waiting for member m1, which was stalled [stalled 1]", { by: { 1: [["stalled", 0, 1000]], 2: cutOff } }],
    [
      "1000 waiting for a quorum, because member m2 could not reach members m1 and m3 [unreachable 2,1,3]",
      {
        by: {
          1: [
            ["starved", 0, 300],
            ["link-cut", 0, 1000, 2],
          ],
          2: cutOff,
        },
      },
    ],
    // Member 1 has restarted since.
    ["1000 as usual [other ]", { by: { 1: [restarted], 2: [] } }],
    [
      "1000 waiting for member m1, which responded late to member m2 [unreachable 2,1]",
      { by: { 1: [restarted], 2: [late] } },
    ],
    ["600 waiting for member m1 to start [down 1]", { by: { 1: [restarted], 2: [["peer-stopped", 400, 1000, 1]] } }],
    ["700 waiting for fdatasync on member m2 [disk 2]", { by: { 2: [["disk", 0, 700]] } }],
    [
      "700 waiting for member m2, which was short of CPU time [cpu 2]",
      {
        by: {
          2: [
            ["disk", 0, 700],
            ["starved", 0, 400],
          ],
        },
      },
    ],
    [
      "600 waiting for fdatasync on member m2 [disk 2]",
      {
        by: {
          2: [
            ["disk", 0, 700],
            ["starved", 0, 100],
          ],
        },
      },
    ],
    [
      "1000 waiting for a quorum, because member m2 could not reach members m1 and m3 [unreachable 2,1,3]",
      {
        by: {
          2: [
            ["link-cut", 0, 1000, 1],
            ["link-cut", 0, 1000, 3],
            ["starved", 0, 1000],
          ],
        },
      },
    ],
    [
      "900 waiting for member m2, which was stalled [stalled 2]",
      {
        by: {
          2: [
            ["stalled", 0, 900],
            ["leaderless", 0, 900],
          ],
        },
        next: [3, 900],
      },
    ],
    // A transfer during the wait is not its cause.
    [
      "900 waiting for fdatasync on member m2 [disk 2]",
      {
        by: {
          2: [
            ["disk", 0, 1000],
            ["leaderless", 800, 900],
          ],
        },
        next: [3, 900],
      },
    ],
  ])("finds: %s", (expected, scene) => {
    expect(explain(scene)).toBe(expected);
  });
});
