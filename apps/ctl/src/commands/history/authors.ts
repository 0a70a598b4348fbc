import { ClientError, rpcs } from "@quorate/client";
import type { ChangeNote } from "@quorate/proto/internal";
import type { Session } from "../../connection/session.js";
import { printableText } from "../../output/printable-text.js";

/** The maximum number of revisions in one request. */
const revisionsPerRequestMax = 10_000;

/**
 * Fetches the time and user that the members recorded for each revision. Returns nothing if the server is not Quorate
 * or denies permission.
 */
export async function readAuthors(
  session: Session,
  revisions: readonly bigint[],
  timeoutMs: number,
): Promise<ReadonlyMap<bigint, ChangeNote>> {
  const all = [...new Set(revisions)];
  const known = new Map<bigint, ChangeNote>();
  try {
    for (let at = 0; at < all.length; at += revisionsPerRequestMax) {
      const request = { revisions: all.slice(at, at + revisionsPerRequestMax) };
      const { changes } = await session.client.call(rpcs.changes, request, { timeoutMs });
      for (const metadata of changes) known.set(metadata.revision, metadata);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code !== "etcd/unimplemented" && error.code !== "etcd/permission-denied") throw error;
  }
  return known;
}

/** Formats the time of a revision, such as "2026-12-18T10:00:05Z". It is empty if the time is unknown. */
export function timeText({ timeUs }: ChangeNote): string {
  if (timeUs === 0n) return "";
  return new Date(Number(timeUs / 1000n)).toISOString().replace(/\.\d+/, "");
}

/** Formats the known parts of a revision's author, such as "ann@10.0.0.7 grpc-go/1.80.0". */
export function authorText({ user, address, program }: ChangeNote): string {
  const client = user !== "" && address !== "" ? `${user}@${address}` : user + address;
  return printableText(Buffer.from([client, program].filter((part) => part !== "").join(" ")));
}
