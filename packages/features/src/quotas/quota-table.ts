import { quoteGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { type MemberStore, PrefixIndex } from "@quorate/mvcc/internal";

/** A limit that is not set is infinite. */
export type Limits = Readonly<{ bytes: number; keys: number }>;

/** The quota of a prefix, which is a latin1 string. The object outlasts changes, and a removal makes it `unlimited`. */
export type Quota = {
  readonly prefix: string;
  limits: Limits;
  /** Saves each write a lookup in the ledger. It is valid only after a call of `QuotaTable.ledger`. */
  space: ReturnType<MemberStore["prefixes"]["spaceOf"]> | undefined;
  /** The most that this member's unapplied writes can add. */
  readonly inFlight: { bytes: number; keys: number };
};

export const unlimited: Limits = { bytes: Infinity, keys: Infinity };

export const newQuota = (prefix: string): Quota => ({
  prefix,
  limits: unlimited,
  space: undefined,
  inFlight: { bytes: 0, keys: 0 },
});

export const quotedPrefix = ({ prefix }: Pick<Quota, "prefix">): string => quoteGoBytes(Buffer.from(prefix, "latin1"));

/** The value of a quota's row in the replicated table. */
export function encodeLimits(limits: Limits): string {
  return JSON.stringify(limits, (_, value) => (value === Infinity ? undefined : value));
}

function decodeLimits(text: string): Limits {
  const { bytes = Infinity, keys = Infinity } = JSON.parse(text) as Partial<Limits>;
  return { bytes, keys };
}

/** Follows the quotas in the replicated state, and makes the store count the use of their prefixes. */
export class QuotaTable {
  index = new PrefixIndex<Quota>([]);
  readonly #mvcc: MemberStore;
  readonly #quotas = new Map<string, Quota>();
  #ledger: MemberStore["prefixes"] | undefined;

  constructor({ state: { mvcc, namedValues } }: CoreView<"state">) {
    this.#mvcc = mvcc;
    namedValues.watch("quota", (prefixes) => {
      for (const prefix of prefixes) {
        const quota = this.#quotas.getOrInsertComputed(prefix, newQuota);
        const row = namedValues.get("quota", prefix);
        quota.limits = row === undefined ? unlimited : decodeLimits(row.value);
        if (row === undefined) this.#quotas.delete(prefix);
      }
      this.index = new PrefixIndex(this.#quotas);
      this.#ledger = undefined;
      this.ledger();
    });
  }

  get size(): number {
    return this.#quotas.size;
  }

  get(prefix: string): Quota | undefined {
    return this.#quotas.get(prefix);
  }

  /** In the order of their prefixes. */
  all(): Quota[] {
    return this.index.nodes.map(({ value }) => value);
  }

  /** The use of the prefixes. A snapshot from the leader replaces the store's ledger, so do not keep it. */
  ledger(): MemberStore["prefixes"] {
    const { prefixes } = this.#mvcc;
    if (prefixes === this.#ledger) return prefixes;
    prefixes.track(this.#quotas.keys());
    for (const quota of this.#quotas.values()) quota.space = undefined;
    this.#ledger = prefixes;
    return prefixes;
  }
}
