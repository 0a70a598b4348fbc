import { ClientError, rpcs } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import type { KeySelection } from "./key-selection.js";

/**
 * Returns the current revision, after checking that `revision` can be read.
 * @param revision if undefined, nothing is checked.
 * @throws CommandFailure if `revision` is compacted or in the future, or ClientError.
 */
export async function newestRevision(
  session: Session,
  selection: KeySelection,
  { revision, timeoutMs }: { readonly revision: bigint | undefined; readonly timeoutMs: number },
): Promise<bigint> {
  const request = { key: selection.ranges[0].range.key, limit: 1n, keysOnly: true };
  const newest = (await session.call(rpcs.range, request, { timeoutMs })).header?.revision ?? 0n;
  if (revision === undefined) return newest;
  if (revision > newest) throw futureFailure(revision, newest, "current");
  try {
    await session.client.call(rpcs.range, { ...request, revision }, { timeoutMs });
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
    throw withArchiveAdvice(compactedFailure(revision, await oldestRevision(session, selection)));
  }
  return newest;
}

/** The error for a revision after the cluster's current one, or after the last one of a backup. */
export function futureFailure(revision: bigint, newest: bigint, kind: "current" | "last"): CommandFailure {
  const name = kind === "current" ? "the current revision" : "the last revision of the backup";
  return new CommandFailure(ExitCode.Error, `revision ${revision} is a future revision: ${name} is ${newest}`);
}

/** The error for a compacted revision. @param oldest the oldest available revision, if it is known. */
export function compactedFailure(revision: bigint, oldest: bigint | undefined): CommandFailure {
  const left = oldest === undefined ? "" : `: the oldest one that is left is ${oldest}`;
  return new CommandFailure(ExitCode.Error, `revision ${revision} has been compacted away${left}`);
}

/** Adds to the error for a revision that the running cluster has compacted where else to look. */
export function withArchiveAdvice({ exitCode, message }: CommandFailure): CommandFailure {
  return new CommandFailure(exitCode, `${message}; if the cluster has a continuous backup, add --archive`);
}

/**
 * Finds the compaction revision by watching from revision 1, because only a watch error reports it. Call it only if the
 * history has been compacted.
 */
async function oldestRevision(session: Session, { ranges }: KeySelection): Promise<bigint | undefined> {
  const [{ target }] = ranges;
  const options = { startRevision: 1n, timeoutMs: session.fallbackTimeoutMs };
  try {
    for await (const _batch of session.client.bytes.watch(target, options).batches()) break;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return error.compactRevision; // Other errors are ignored, because the result only improves an error message.
  }
  return undefined;
}
