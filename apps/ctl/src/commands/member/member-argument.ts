import { rpcs } from "@quorate/client";
import { parseGoInteger } from "@quorate/common/internal";
import type { Session } from "../../connection/session.js";
import { sanitizeForTerminal } from "../../output/terminal-text.js";
import { badArguments } from "../message-forms.js";

/** For the help of each command that calls `resolveMemberId`. */
export const memberArgumentHelp = "A name that is also a hexadecimal number, such as db1, is taken as an ID.";

/** Returns the only argument. @throws CommandFailure, exit code 128 */
export function readMemberArgument(args: readonly string[]): string {
  const [text] = args;
  if (text === undefined || args.length > 1) throw badArguments("member ID is not provided");
  return text;
}

/**
 * Whatever etcdctl takes as an ID is one, even if a member has that name. Anything else is looked up as a name.
 * @throws CommandFailure, exit code 128, or ClientError.
 */
export async function resolveMemberId(session: Session, text: string, timeoutMs: number): Promise<bigint> {
  const parsed = parseGoInteger(text, "uint64", 16);
  if (parsed.kind !== "invalid") return parsed.value;
  // An unset shell variable must not select a member that has not started, and so has no name yet.
  if (text === "") throw badArguments("the member's name or ID is empty");
  const { members } = await session.call(rpcs.memberList, { linearizable: true }, { timeoutMs });
  const named = members.map(({ ID, name }) => ({ id: ID, name }));
  return findMember(named, text).id;
}

/** @throws CommandFailure, exit code 128, unless exactly one member has that name or ID. */
export function findMember<T extends { readonly id: bigint; readonly name: string }>(
  members: readonly T[],
  wanted: string,
): T {
  const hex = wanted.toLowerCase().replace(/^0+(?=.)/, "");
  const [found, ...others] = members.filter(({ id, name }) => name === wanted || id.toString(16) === hex);
  if (found !== undefined && others.length === 0) return found;
  const listed = members.map(({ id, name }) => `${name || "not started"} (${id.toString(16)})`).join(", ");
  const problem = found === undefined ? "no member has" : "several members have";
  throw badArguments(sanitizeForTerminal(`${problem} the name or ID "${wanted}"; the members are ${listed}`));
}
