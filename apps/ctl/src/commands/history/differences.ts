import type { KeyValue } from "@quorate/proto";
import type { KeyState } from "./key-history.js";

/** The number of keys whose values are requested together. The values themselves arrive in smaller batches. */
const batchKeys = 1_000;

/** A key that differs between two states. A side is undefined if the key did not exist there. */
export type Difference = {
  readonly key: Uint8Array;
  readonly from: KeyValue | undefined;
  readonly to: KeyValue | undefined;
};

type States = { readonly from: KeyState; readonly to: KeyState };

/**
 * Yields the keys that differ between two states, in key order, with values and leases.
 * @param options `ignores` sees each key without its values, which are not read if it returns true.
 */
export async function* readDifferences(
  states: States,
  options: { readonly ignores?: (candidate: Difference) => boolean } = {},
): AsyncGenerator<Difference, void> {
  // A backup may be of another cluster or timeline, in which the same revision was another write.
  const comparesRevisions = states.from.isLive && states.to.isLive;
  const batch: Difference[] = [];
  for await (const candidate of mergeKeys(states)) {
    const { from, to } = candidate;
    if (options.ignores?.(candidate) === true) continue;
    if (comparesRevisions && from?.modRevision === to?.modRevision) continue;
    if (batch.push(candidate) >= batchKeys) yield* withValues(batch.splice(0), states);
  }
  yield* withValues(batch, states);
}

/** Whether two pairs have the same value and lease. */
export function hasSameContent(one: KeyValue, other: KeyValue): boolean {
  return one.lease === other.lease && Buffer.compare(one.value, other.value) === 0;
}

async function* withValues(candidates: readonly Difference[], states: States): AsyncGenerator<Difference, void> {
  const read = (side: keyof States) => states[side].read(candidates.flatMap((one) => one[side]?.key ?? []));
  const [before, after] = [read("from"), read("to")];
  for (const candidate of candidates) {
    const from = candidate.from && (await before.next()).value;
    const to = candidate.to && (await after.next()).value;
    if (from && to && from.modRevision === to.modRevision && hasSameContent(from, to)) continue;
    yield { key: candidate.key, from, to };
  }
}

/** Yields every key of either state, without values. */
async function* mergeKeys(states: States): AsyncGenerator<Difference, void> {
  const [before, after] = [states.from.keys(), states.to.keys()];
  let from = (await before.next()).value;
  let to = (await after.next()).value;
  while (from !== undefined || to !== undefined) {
    const order = from === undefined ? 1 : to === undefined ? -1 : Buffer.compare(from.key, to.key);
    const key = (order <= 0 ? from : to)?.key ?? new Uint8Array();
    yield { key, from: order <= 0 ? from : undefined, to: order >= 0 ? to : undefined };
    if (order <= 0) from = (await before.next()).value;
    if (order >= 0) to = (await after.next()).value;
  }
}
