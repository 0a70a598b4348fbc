import { hexId } from "../../output/key-values.js";
import type { ConditionalWrite } from "./conditional-writes.js";
import { type Difference, hasSameContent } from "./differences.js";
import { isKubernetesObject } from "./kubernetes-object.js";

/**
 * Returns the write that turns a key's current state (`from`) into the state to restore (`to`), or undefined if the
 * value and the lease are unchanged.
 * @param options with `ignoresKubernetes`, even a Kubernetes object may share a transaction with other writes.
 */
export function writeFor(
  { key, from, to }: Difference,
  options: { readonly ignoresKubernetes: boolean },
): ConditionalWrite | undefined {
  if (from !== undefined && to !== undefined && hasSameContent(from, to)) return undefined;
  const needsOwnRevision = !options.ignoresKubernetes && [from, to].some((pair) => pair && isKubernetesObject(pair));
  return { key, modRevision: from?.modRevision ?? 0n, lease: from?.lease ?? 0n, put: to, needsOwnRevision };
}

/**
 * Returns the reason to skip a write, if there is one. A key with a lease means that a client holds a lock, is a leader
 * or is registered. Deleting the key would give the lock to a second client, and recreating it would block all others
 * on behalf of a client that has released it.
 */
export function skipReasonFor(
  { lease, put }: ConditionalWrite,
  options: { readonly includesLeased: boolean; isAlive(lease: bigint): boolean },
): string | undefined {
  const wanted = put?.lease ?? 0n;
  if (lease === wanted) return undefined;
  if (lease !== 0n && !options.includesLeased) return `it is held by lease ${hexId(lease)} (see --include-leased)`;
  if (wanted === 0n) return undefined;
  if (!options.isAlive(wanted)) return leaseEnded;
  return options.includesLeased ? undefined : `it would be attached to lease ${hexId(wanted)} (see --include-leased)`;
}

export const leaseEnded = "its lease has ended";
export const modifiedConcurrently = "it was modified concurrently";
export const modifiedAfterwards = "it was modified after the restore had passed it";

/** Why --missing-only leaves a key that exists. */
export function missingOnlyReason({ put }: ConditionalWrite): string {
  return `${put === undefined ? "it did not exist then" : "it has another value or lease"} (--missing-only)`;
}
