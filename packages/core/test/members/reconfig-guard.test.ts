import type { MemberId } from "@quorate/common";
import type { MemberChange } from "@quorate/state-machine";
import { describe, expect, it } from "vitest";
import { checkReconfig, mayPromote } from "../../src/members/reconfig-guard.js";
import type { MemberRecord } from "@quorate/datadir";

/** `1` is a member that has started, `1?` one that has not, `1L` a learner; `1!` is not connected. */
function buildMember(text: string): MemberRecord & { isDown: boolean } {
  const id = BigInt(text.charAt(0)) as MemberId;
  const name = text.includes("?") ? "" : `m${id}`;
  const isLearner = text.includes("L");
  return { id, name, peerURLs: [`http://m${id}`], clientURLs: [], isLearner, isDown: text.includes("!") };
}

const add = (text: string): MemberChange => ({ kind: "add", record: buildMember(text), learnersMax: 1 });
const remove = (id: bigint): MemberChange => ({ kind: "remove", id: id as MemberId });

function judge(members: string, change: MemberChange): string {
  const known = members.split(" ").map(buildMember);
  const isHealthy = (id: MemberId): boolean => known.some((member) => member.id === id && !member.isDown);
  const obstacle = checkReconfig(change, { members: known, isConnected: isHealthy, isHealthy });
  return obstacle?.fault.code ?? "allowed";
}

describe("checkReconfig", () => {
  it.each([
    ["1", add("2?"), "allowed"],
    ["1 2", add("3?"), "allowed"],
    ["1 2?", add("3?"), "server/not-enough-started"],
    ["1 2 3!", add("4?"), "server/unhealthy"],
    ["1 2 3", add("4?"), "allowed"],
    ["1 2?", add("3?L"), "allowed"],
    ["1 2!", add("3?L"), "server/unhealthy"],
    ["1 2 3", remove(3n), "allowed"],
    ["1 2 3!", remove(3n), "allowed"],
    ["1 2 3!", remove(2n), "server/unhealthy"],
    ["1 2? 3?", remove(1n), "server/not-enough-started"],
    ["1 2! 3L", remove(3n), "allowed"],
  ])("%s, %o: %s", (members, change, expected) => {
    expect(judge(members, change)).toBe(expected);
  });
});

describe("mayPromote", () => {
  it.each([
    ["1 2L", true],
    ["1 2? 3? 4L", false],
    ["1 2 3? 4L", true],
  ])("%s: %s", (members, expected) => {
    expect(mayPromote(members.split(" ").map(buildMember))).toBe(expected);
  });
});
