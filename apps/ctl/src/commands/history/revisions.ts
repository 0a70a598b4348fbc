import { ClientError, rpcs } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import type { Subject } from "./subject.js";

/**
 * Makes sure that a revision can be read, and finds out which is the newest one.
 * @param revision undefined: the newest one.
 * @throws CommandFailure that names the oldest or the newest revision, when this one is older or newer; ClientError
 */
export async function newestRevision(
  session: Session,
  subject: Subject,
  { revision, timeoutMs }: { readonly revision: bigint | undefined; readonly timeoutMs: number },
): Promise<bigint> {
  const request = { key: subject.range.key, limit: 1n, keysOnly: true };
  const newest = (await session.call(rpcs.range, request, { timeoutMs })).header?.revision ?? 0n;
  if (revision === undefined) return newest;
  if (revision > newest) {
    throw new CommandFailure(
      ExitCode.Error,
      `revision ${revision} is a future revision: the current revision is ${newest}`,
    );
  }
  try {
    await session.client.call(rpcs.range, { ...request, revision }, { timeoutMs });
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
    throw compactedFailure(revision, await oldestRevision(session, subject));
  }
  return newest;
}

/** What is said about a revision that can no longer be read. @param oldest undefined: nobody has said which one is. */
export function compactedFailure(revision: bigint, oldest: bigint | undefined): CommandFailure {
  const left = oldest === undefined ? "" : `: the oldest one that is left is ${oldest}`;
  return new CommandFailure(ExitCode.Error, `revision ${revision} has been compacted away${left}`);
}

/** Only a watch that begins too early is told where the history begins. To be called when something has been compacted. */
async function oldestRevision(session: Session, { target }: Subject): Promise<bigint | undefined> {
  const options = { startRevision: 1n, timeoutMs: session.patienceMs };
  try {
    for await (const _batch of session.client.bytes.watch(target, options).batches()) break;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return error.compactRevision; // any other error is one of this question alone, which is not worth failing for
  }
  return undefined;
}
