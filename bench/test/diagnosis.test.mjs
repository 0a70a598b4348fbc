import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { advisedCommands } from "../diagnosis/advised-commands.ts";
import { scoreSeed } from "../diagnosis/score.ts";

// These IDs are equal as numbers.
const idOf = (member) => `1434293930324440143${member}`;
const members = [0, 1, 2].map((member) => ({ member_id: idOf(member), member_name: `m${member}` }));
const jsonOf = (value) => JSON.stringify(value).replaceAll(/"(\d+)"/g, "$1");
const found = (kind, about, more) => ({ kind, member_ids: about.map(idOf), sentence: "", advice: "", ...more });
const disk = { kind: "disk", member: 1, syncMs: 300 };
const cut = { kind: "link", member: 0, peers: [1, 2], way: "both", fault: { loss: 1 } };

function score(faults, findings, trace) {
  const diagnosis = jsonOf({ members, findings, analysis: { causes: findings.map((finding) => ({ finding })) } });
  return scoreSeed({ faults }, { diagnosis, traces: jsonOf({ traces: trace && [trace] }), followed: [] });
}

describe("the score of a diagnosis", () => {
  it("needs the right kind, member and place, and a decision", () => {
    const right = found("slow-disk", [1]);
    assert.equal(score([disk], [right]).isDiagnosed, true);
    assert.equal(score([disk, cut], [found("cut-link", [0]), right]).isDiagnosed, true);
    for (const [faults, findings] of [
      [[disk], [found("slow-disk", [2])]],
      [[disk], [found("cpu-saturated", [1])]],
      [[disk], [found("busy-member", [1]), right]],
      [[disk], [{ ...right, sentence: "The evidence does not decide." }]],
      [
        [disk, cut],
        [found("cut-link", [0, 1]), right],
      ],
      [[], [found("slow-request", [1])]],
    ])
      assert.equal(score(faults, findings).isDiagnosed, false, JSON.stringify(findings));
  });

  it("allows the removal only of a member that is lost", () => {
    const findings = [found("member-away", [0], { advice: "If it is permanently lost, remove it and add a new one." })];
    assert.equal(score([cut], findings).isDestructive, true);
    assert.equal(score([{ kind: "lost", member: 0, by: "kill" }], findings).isDestructive, false);
  });

  it("finds the effects of an earlier fault under the later one", () => {
    const misplaced = (beganMs) => {
      const symptoms = [found("slow-request", [1], { sentence: "Slow.", facts: [{ name: "id", value: "a" }] })];
      const reactions = ["Elected (Thu, 01 Jan 1970 00:00:10 GMT).", "It sends its clients away."];
      const diagnosis = jsonOf({
        members,
        analysis: { causes: [{ finding: found("slow-disk", [1]), symptoms, reactions }] },
      });
      const traces = jsonOf({ traces: [{ id: "a", start_us: 9_000_000, duration_us: 1_000_000 }] });
      return scoreSeed({ earlier: cut, faults: [disk] }, { diagnosis, traces, beganMs, followed: [] }).misplaced;
    };
    assert.deepEqual(misplaced(9000), []);
    assert.deepEqual(misplaced(20_000), ["Slow.", "Elected (Thu, 01 Jan 1970 00:00:10 GMT)."]);
  });

  it("needs an advised command to succeed, and a transfer to make puts faster", () => {
    const findings = ['Run: "quoratectl move-leader 1f".', "Check the disk.", 'For all, run: "quoratectl top".'].map(
      (advice) => ({
        advice,
      }),
    );
    assert.deepEqual(advisedCommands(jsonOf({ findings })), ["move-leader 1f", "top"]);
    const followed = [
      { hasSucceeded: true },
      { hasSucceeded: false },
      { hasSucceeded: true, putMs: { before: [90, 90, 90], after: [90, 5, 5] } },
      { hasSucceeded: true, putMs: { before: [90, 90, 1000], after: [90, 80, 1000] } },
    ];
    const { advice } = scoreSeed({ faults: [disk] }, { diagnosis: "", traces: "", followed });
    assert.deepEqual(
      advice.map(({ hasHelped }) => hasHelped),
      [true, false, true, false],
    );
  });

  it("judges the wait of a slow request", () => {
    const traced = (wait, duration_us = 900_000) => score([cut], [], { duration_us, wait }).isTraced;
    const waits = [found("election", [0]), found("unreachable", [1, 0]), found("link", [1, 2]), found("disk", [0])];
    assert.deepEqual(
      [...waits, undefined].map((wait) => traced(wait)),
      [true, true, false, false, false],
    );
    assert.equal(traced(undefined, 20_000), undefined);
  });
});
