import { ClientError, rpcs } from "@quorate/client";
import type { Session } from "../connection/session.js";
import { sanitizeForTerminal } from "./terminal-text.js";

const requestTimeoutMs = 2_000;

/** Formats one line for each member that did not respond to a cluster-wide query. */
export async function unresponsiveMemberLines(session: Session, memberIds: readonly bigint[]): Promise<string> {
  const names = memberIds.length === 0 ? new Map<bigint, string>() : await readNames(session);
  return memberIds
    .map((id) => `No response from member ${sanitizeForTerminal(names.get(id) || id.toString(16))}.\n`)
    .join("");
}

/** Reads the member names serializably, because the quorum may be lost. Returns no names if the request fails. */
async function readNames({ client }: Session): Promise<ReadonlyMap<bigint, string>> {
  try {
    const { members } = await client.call(rpcs.memberList, { linearizable: false }, { timeoutMs: requestTimeoutMs });
    return new Map(members.map(({ ID, name }) => [ID, name]));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return new Map();
  }
}
