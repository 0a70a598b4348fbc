// The loop of `Election.lead`: one lease and one campaign for each term of office.
import { checkType } from "@quorate/common";
import type { CallOptions } from "../call-options.js";
import { checked, checkNames, checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { backoffMs } from "../clock.js";
import { type Bytes, toBytes } from "../codec.js";
import { follow } from "../interrupt.js";
import type { HeldLease } from "../lease/held-lease.js";
import type { AllNames } from "../option-names.js";
import { StatusCode } from "../status-code.js";
import type { Leadership, LeadOptions } from "./leadership.js";
import type { WaitQueuePorts } from "./wait-queue.js";

const leadNames = { signal: "any", ttlSeconds: "any" } satisfies AllNames<LeadOptions>;

/** The statuses with which a member would refuse every further campaign too. */
const finalStatuses: ReadonlySet<number | undefined> = new Set([
  StatusCode.InvalidArgument,
  StatusCode.PermissionDenied,
  StatusCode.Unauthenticated,
  StatusCode.Unimplemented,
]);

/** The methods of `Election` that a candidate uses. */
type Election = Readonly<{
  campaign(lease: HeldLease, value: Bytes, options: CallOptions): Promise<Leadership>;
  leader(): Promise<Readonly<{ createRevision: bigint }> | undefined>;
}>;

type Candidacy<T> = Readonly<{
  election: Election;
  value: Bytes;
  work: (leadership: Leadership) => T | Promise<T>;
  options: LeadOptions;
}>;

export async function keepCampaigning<T>({ caller, leases }: WaitQueuePorts, candidacy: Candidacy<T>): Promise<T> {
  const { election, work, options } = candidacy;
  checkNames(options, leadNames);
  checkCallOptions({ signal: options.signal });
  checked("client/bad-value", () => checkType(work, "work", "function"));
  const value = new Uint8Array(toBytes(candidacy.value));
  const { ttlSeconds = 15 } = options;
  // `follow` mirrors the signal in a native one, because `AbortSignal.any` does not work with a polyfill.
  const { signal, stop } = follow(options.signal);
  try {
    for (let failures = 1; ; failures += 1) {
      let lease: HeldLease | undefined;
      let leadership: Leadership | undefined;
      try {
        // A repeated grant is safe, because the client revokes the lease of the first attempt.
        lease = await leases.hold({ ttlSeconds, signal, retryWrites: "always", onLost: () => {} });
        leadership = await election.campaign(lease, value, { signal });
        failures = 1;
        const ended = AbortSignal.any([leadership.signal, signal]);
        const result = await work({ ...leadership, signal: ended });
        ended.throwIfAborted();
        return result;
      } catch (error) {
        caller.checkActive(signal);
        if (leadership === undefined ? isFinal(error) : !(await isLost(election, leadership, error))) throw error;
        const { message: reason } = (leadership?.signal.reason ?? error) as Error;
        caller.ports.reporter.log(failures === 1 ? "warn" : "debug", "campaigning again", { reason });
      } finally {
        // Only now may a successor begin. Resigning first keeps the revocation from counting as a loss, and if both
        // fail, the lease expires.
        leadership?.resign().catch(() => {});
        if (lease !== undefined) await caller.awaitCleanup(lease.release());
      }
      await caller.pause(backoffMs(caller.retryBackoff, failures, caller.ports.random()), signal);
    }
  } finally {
    stop();
  }
}

function isFinal(error: unknown): boolean {
  if (!(error instanceof ClientError)) return true;
  // gRPC refuses a value that is too large with the status that also reports a full or busy cluster.
  if (error.code === "etcd/resource-exhausted") return /larger than max/.test(error.message);
  const isMistake = /^client\/(bad-|other-cluster)/.test(error.code) || error.code === "etcd/lease-ttl-too-large";
  return isMistake || finalStatuses.has(error.status);
}

/** A fenced write can learn of the loss before `signal` does, but its error may also be about another lock. */
async function isLost(election: Election, leadership: Leadership, error: unknown): Promise<boolean> {
  if (leadership.signal.aborted) return true;
  if (!(error instanceof ClientError) || !["client/lock-lost", "client/not-leader"].includes(error.code)) return false;
  const leader = await election.leader().catch(() => undefined);
  return leader?.createRevision !== leadership.revision;
}
