import type { Core } from "@quorate/core";
import { type Feature, routesOf, type WriteGuard } from "@quorate/core/contract";
import { MvccError } from "@quorate/mvcc";
import type { Finding, PrefixQuota } from "@quorate/proto/internal";
import { databaseBytesOf } from "@quorate/state-machine";
import { QuotaCalls } from "./quota-calls.js";
import { describeQuota, findFullQuotas } from "./quota-reports.js";
import { QuotaTable } from "./quota-table.js";
import { quotaRpcs } from "./rpcs.js";
import { WriteGate } from "./write-gate.js";

/** A quota with its use, and the number of writes that this member has refused because of it. */
export type QuotaUse = PrefixQuota & Readonly<{ refusals: number }>;

type Quotas = Readonly<{ guard: WriteGuard; findings(): Finding[]; uses(): QuotaUse[] }>;

/** A lease has no prefix. With this much of the cluster's quota for each, all leases take about a tenth of it. */
const quotaBytesPerLease = 2048;

/**
 * Quotas limit the space and the keys of a prefix. They are enforced before a write is proposed, and never in apply.
 * @see contributing/decisions/0096-quotas.md
 */
export function openQuotas(core: Core): Feature<keyof typeof quotaRpcs> & Quotas {
  const { state, live, options } = core;
  const table = new QuotaTable(core);
  const gate = new WriteGate(core, table);
  const calls = new QuotaCalls(core, table);
  return {
    guard: {
      get isActive() {
        return table.size > 0;
      },
      admits: (write) => gate.admits(write),
      applied: (serial) => gate.release(serial),
      leasesMax: () => (live.quotaBytes ?? Infinity) / quotaBytesPerLease,
      // The API layer also demands the alarm for a small request that would be large in the file, before any quota.
      isSpaceShort: () => databaseBytesOf(state.mvcc) + 2 * options.limits.requestBytesMax >= (live.quotaBytes ?? 0),
    },
    findings: () => unlessCorrupt(() => findFullQuotas(core, table)),
    uses: () =>
      unlessCorrupt(() =>
        table.all().map((quota) => ({ ...describeQuota(core, table, quota), refusals: gate.refusals.get(quota) ?? 0 })),
      ),
    routes: routesOf(quotaRpcs, {
      setQuota: (call) => void calls.set(call),
      removeQuota: (call) => void calls.remove(call),
      listQuotas: (call) => void calls.list(call),
    }),
    start() {},
    upToDate() {
      // After a snapshot from the leader, this begins to measure what the new file does not say.
      table.ledger();
      gate.releaseLost();
      gate.advance();
    },
  };
}

/** The rest of a diagnosis or a scrape matters most when the store is failing. */
function unlessCorrupt<Item>(read: () => Item[]): Item[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof MvccError) return [];
    throw error;
  }
}
