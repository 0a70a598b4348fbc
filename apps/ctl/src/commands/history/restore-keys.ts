// The rule of a restore: when it has ended, every selected key has the requested state or has been reported as left.
import { type Difference, readDifferences } from "./differences.js";
import type { KeyHistory } from "./key-history.js";
import type { KeyTest } from "./remembered-keys.js";
import type { States } from "./restore-ending.js";
import { missingOnlyReason, modifiedAfterwards, modifiedConcurrently, writeFor } from "./restore-plan.js";
import type { RestoreReport } from "./restore-report.js";
import type { Writer } from "./restore-writer.js";

/** The cluster when the command began. Reading a backup can take minutes, so the state `from` may be much later. */
export type Start = { readonly revision: bigint; readonly hadKey: KeyTest };

type Options = { readonly isMissingOnly: boolean; readonly ignoresKubernetes: boolean };

type Dependencies = {
  readonly cluster: KeyHistory;
  readonly writer: Writer;
  readonly report: RestoreReport;
  readonly interrupted: AbortSignal;
};

/** Writes the differences into the cluster, and reports each key. */
export async function writeDifferences(
  states: States & { readonly start: Start },
  options: Options,
  { writer, report, interrupted }: Dependencies,
): Promise<void> {
  const { start } = states;
  const ignores = (): boolean => {
    interrupted.throwIfAborted();
    return false;
  };
  for await (const difference of readDifferences(states, { ignores })) {
    interrupted.throwIfAborted();
    const write = writeFor(difference, options);
    if (write === undefined) continue;
    const { key, from } = difference;
    const isModified = from === undefined ? start.hadKey(key) : from.modRevision > start.revision;
    if (options.isMissingOnly && from !== undefined) report.left(key, missingOnlyReason(write));
    else if (isModified) report.skipped(key, modifiedConcurrently);
    else await writer.add(write);
  }
  await writer.finish();
}

/** Reports the keys that others have written, created or deleted since the restore has compared or written them. */
export async function reportLaterChanges(
  { from: compared, to }: States,
  options: Options,
  { cluster, writer, report, interrupted }: Dependencies,
): Promise<void> {
  const now = await cluster.stateAt(undefined);
  if (now.revision - compared.revision === BigInt(writer.revisions.size)) return; // Nobody else has written.
  const ignores = ({ key, from }: Difference): boolean => {
    interrupted.throwIfAborted();
    const isKnown =
      from !== undefined && (from.modRevision <= compared.revision || writer.revisions.has(from.modRevision));
    return isKnown || report.hasLeft(key);
  };
  for await (const difference of readDifferences({ from: now, to }, { ignores })) {
    if (writeFor(difference, options) !== undefined) report.left(difference.key, modifiedAfterwards);
  }
}
