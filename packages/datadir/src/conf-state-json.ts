import type { MemberId } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";
import type { ConfState } from "@quorate/raft";
import { ascending } from "@quorate/raft/internal";
import type { MemberRecord } from "./member-json.js";

/** JSON with the ids in hexadecimal, since JSON numbers cannot hold them. */
export function confStateToJson(confState: ConfState): string {
  return JSON.stringify(confState, (_key, value: unknown) => (typeof value === "bigint" ? value.toString(16) : value));
}

/** Reads what `confStateToJson` wrote. */
export function confStateFromJson(json: string): ConfState {
  const parsed = parseJsonText(json) as Record<keyof ConfState, readonly string[] & boolean>;
  const ids = (list: readonly string[]): MemberId[] => list.map((id) => BigInt(`0x${id}`) as MemberId);
  return {
    voters: ids(parsed.voters),
    votersOutgoing: ids(parsed.votersOutgoing),
    learners: ids(parsed.learners),
    learnersNext: ids(parsed.learnersNext),
    autoLeave: parsed.autoLeave,
  };
}

/** etcd's JSON: numbers, empty lists left out. */
export function confStateToEtcdJson(confState: ConfState): string {
  const lists = [
    ["voters", confState.voters],
    ["learners", confState.learners],
    ["voters_outgoing", confState.votersOutgoing],
    ["learners_next", confState.learnersNext],
  ] as const;
  const parts = lists.filter(([, ids]) => ids.length > 0).map(([name, ids]) => `"${name}":[${ids.join(",")}]`);
  return `{${[...parts, `"auto_leave":${confState.autoLeave}`].join(",")}}`;
}

/** The `ConfState` of these members, outside a joint configuration. */
export function confStateOf(members: readonly MemberRecord[]): ConfState {
  const idsOf = (isLearner: boolean): readonly MemberId[] =>
    ascending(members.filter((member) => member.isLearner === isLearner).map(({ id }) => id));
  return { voters: idsOf(false), votersOutgoing: [], learners: idsOf(true), learnersNext: [], autoLeave: false };
}
