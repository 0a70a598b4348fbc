import { formatGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { MvccError } from "@quorate/mvcc";
import { chargeOfPut } from "@quorate/mvcc/internal";
import { KeyValue } from "@quorate/proto";
import { type Fault, identityOfEntry, rejectionOf, viewEntry } from "@quorate/state-machine";
import { dependsOnInFlight, exceededLimit, fitsWindow, isFarFromLimits, type Standing } from "./decide-write.js";
import { type Demand, type Demands, demandsOf, largestSize, type PutSize } from "./demand.js";
import { type Quota, type QuotaTable, quotedPrefix, unlimited } from "./quota-table.js";

/** A write that puts keys under a quota. */
export type Write = Readonly<{
  entry: Uint8Array;
  /** The most that it can add to each quota. */
  demands: Demands;
  /** Set if its user may not write one of those keys. */
  denial: Fault | undefined;
}>;

export type Verdict =
  | Readonly<{ kind: "propose" }>
  /** Ask again once this member has applied all that was committed. */
  | Readonly<{ kind: "catch-up" }>
  /** Ask again when a write of this quota is no longer in flight. */
  | Readonly<{ kind: "wait"; quota: Quota }>
  | Readonly<{ kind: "refuse"; fault: Fault; quota?: Quota }>;

const propose: Verdict = { kind: "propose" };
const catchUp: Verdict = { kind: "catch-up" };
/** The main thread looks up at most this much for one write. Its further puts count with their largest size. */
const lookupsMax = { keys: 512, bytes: 8 * 2 ** 20 };

/** Gathers what `decide-write.ts` needs from the request, the store and this member's writes in flight. */
export class WriteJudge {
  readonly #core: CoreView<"state">;
  readonly #table: QuotaTable;
  readonly #largestSize: PutSize;

  constructor(core: CoreView<"state">, table: QuotaTable) {
    this.#core = core;
    this.#table = table;
    this.#largestSize = largestSize(core.options.limits.requestBytesMax);
  }

  /** @returns undefined if no quota applies to the entry. */
  examine(entry: Uint8Array): Write | undefined {
    const { auth } = this.#core.state;
    const view = viewEntry(entry);
    const identity = view.authRevision === 0 ? undefined : identityOfEntry(entry, view);
    let denial: Fault | undefined;
    // Apply checks the permissions too, but by then a stranger would have used the tenant's window.
    const checkedSize: PutSize = (put) => {
      denial ??= rejectionOf(auth.authorize(identity, "write", { kind: "key", key: put.key }));
      return this.#largestSize(put);
    };
    const sizeOf = auth.isEnabled ? checkedSize : this.#largestSize;
    const demands = demandsOf(entry, view, this.#table.index, sizeOf);
    return demands.length === 0 ? undefined : { entry, demands, denial };
  }

  /** Counts a write as in flight, or with -1 no longer. */
  count(demands: Demands, sign: 1 | -1): void {
    for (const { quota, bytes, keys } of demands) {
      quota.inFlight.bytes += sign * bytes;
      quota.inFlight.keys += sign * keys;
    }
  }

  /** @param isCurrent this member has caught up since the write arrived. A refusal is never based on older state. */
  decide(write: Write, isCurrent: boolean): Verdict {
    if (write.denial !== undefined) return isCurrent ? { kind: "refuse", fault: write.denial } : catchUp;
    try {
      return this.#decide(write, isCurrent);
    } catch (error) {
      if (error instanceof MvccError) return { kind: "refuse", fault: error.fault };
      throw error;
    }
  }

  #decide({ entry, demands }: Write, isCurrent: boolean): Verdict {
    const otherMembers = this.#core.state.membership.size - 1;
    let present: Map<Quota, Demand> | undefined;
    for (const largest of demands) {
      const { quota } = largest;
      if (quota.limits === unlimited) continue;
      const standing = this.#standingOf(largest);
      const isFar = isFarFromLimits(standing, otherMembers);
      if (!isFar && !isCurrent) return catchUp;
      if (!fitsWindow(standing)) return { kind: "wait", quota };
      if (isFar) continue;
      present ??= new Map(
        demandsOf(entry, viewEntry(entry), this.#table.index, this.#presentSize(demands)).map((one) => [
          one.quota,
          one,
        ]),
      );
      const added = present.get(quota) ?? largest;
      const exceeded = exceededLimit(quota.limits, standing.used, added);
      if (exceeded !== undefined) return { kind: "refuse", fault: refusalOf(quota, exceeded), quota };
      if (dependsOnInFlight(standing, added)) return { kind: "wait", quota };
    }
    return propose;
  }

  #standingOf(largest: Demand): Standing {
    const { quota } = largest;
    const { prefix, limits, inFlight } = quota;
    const ledger = this.#table.ledger();
    quota.space ??= ledger.spaceOf(prefix);
    const { space } = quota;
    const keys = limits.keys === Infinity ? 0 : (space.keys ?? ledger.keysOf(prefix));
    const used = { bytes: space.chargedBytes, keys };
    return { limits, used, inFlight, largest };
  }

  /** What each put would add to the present state of the store. */
  #presentSize(demands: Demands): PutSize {
    const { mvcc } = this.#core.state;
    const limitsKeys = demands.some(({ quota }) => quota.limits.keys < Infinity);
    const read = { keys: 0, bytes: 0 };
    return (put) => {
      const largest = this.#largestSize(put);
      const needsLookup = put.ignoreValue || limitsKeys;
      if (!needsLookup || ++read.keys > lookupsMax.keys || read.bytes > lookupsMax.bytes) return largest;
      const range = { kind: "key", key: put.key } as const;
      if (!put.ignoreValue) return { bytes: largest.bytes, keys: 1 - mvcc.count(range) };
      const [record] = mvcc.range({ range }).records;
      const valueBytes = record === undefined ? 0 : KeyValue.decode(record).value.length;
      read.bytes += valueBytes;
      return { bytes: chargeOfPut(put.key.length, valueBytes), keys: 0 };
    };
  }
}

function refusalOf(quota: Quota, exceeded: "bytes" | "keys"): Fault {
  const { bytes, keys } = quota.limits;
  const limit =
    exceeded === "keys"
      ? `${keys} ${keys === 1 ? "key" : "keys"}`
      : `${bytes} bytes (${formatGoBytes(bytes)}), including the history that is not yet compacted`;
  return { code: "server/quota-exceeded", reason: `the prefix ${quotedPrefix(quota)} is limited to ${limit}` };
}
