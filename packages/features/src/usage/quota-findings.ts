import { formatGoBytes, quoteGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { finding, isNearQuota } from "@quorate/core/condition";
import type { UsageReport } from "@quorate/mvcc";
import { AlarmType, Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { prefixOf } from "./key-prefix.js";

type Core = CoreView<"state">;

/**
 * The scan reports the space of key prefixes up to four directories (parts between slashes) deep. At most one prefix of
 * each depth can dominate, and those are the largest rows of the report. The remaining rows serve as a sample of the
 * keys without directories.
 */
const query = { prefix: new Uint8Array(0), depth: 4, limit: 1000, largestKeys: 0 } as const;
/** A prefix is reported if it holds at least these shares of the data and of the quota. */
const dataShareMin = 0.6;
const quotaShareMin = 1 / 3;
/** A diagnosis waits this long for a scan. A slower scan continues, and a later diagnosis uses its result. */
const waitMsMax = 1500;
/** The console polls the diagnosis, so a scan is reused for this multiple of its duration. */
const reuseFactor = 50;
/** A scan is not reused once the size of the data has changed by this share. */
const driftMax = 0.1;

/** `report` is undefined after a failure. */
type ScanResult = Readonly<{ report: UsageReport | undefined; dataBytes: number; reusedUntilMs: number }>;

/** Names the prefix that fills the quota. It scans only for a diagnosis of a cluster that is short of space. */
export class QuotaFindings {
  readonly #core: Core;
  readonly #stopped = new AbortController();
  #last: ScanResult | undefined;
  #running: Promise<void> | undefined;

  constructor(core: Core) {
    this.#core = core;
  }

  async find(members: readonly MemberCondition[]): Promise<Finding[]> {
    const { state, ports } = this.#core;
    const alarmed = new Set(state.alarms.list(AlarmType.NOSPACE).map(({ memberID }) => memberID));
    const membersNearQuota = members.filter(
      (one) => isNearQuota(one) || (alarmed.has(one.memberId) && one.quotaBytes > 0n),
    );
    if (membersNearQuota.length === 0) return [];
    if (this.#running === undefined && this.#isDue()) this.#running = this.#scan();
    if (this.#running !== undefined) {
      const timeout = Promise.withResolvers<void>();
      const timer = ports.clock.after(waitMsMax, timeout.resolve);
      await Promise.race([this.#running, timeout.promise]);
      timer.cancel();
    }
    const last = this.#running === undefined ? this.#last : this.#reusable();
    if (last !== undefined) return last.report === undefined ? [] : findDominantPrefix(last.report, membersNearQuota);
    const sentence = "The database is being scanned for the prefix that fills the quota.";
    const advice = `Repeat the diagnosis shortly, or run: ${commandList("du")}.`;
    return [finding({ severity: Severity.NOTE, kind: "measuring-prefixes", sentence, advice, about: [state.member] })];
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** The last scan, unless the size of the data has changed too much since. */
  #reusable(): ScanResult | undefined {
    const before = this.#last?.dataBytes ?? 0;
    return Math.abs(this.#core.state.mvcc.uncompressedBytes() - before) <= driftMax * before ? this.#last : undefined;
  }

  #isDue(): boolean {
    const { state, ports } = this.#core;
    const last = this.#reusable();
    if (last === undefined) return true;
    const isCurrent =
      last.report?.revision === state.mvcc.revision && last.dataBytes === state.mvcc.uncompressedBytes();
    return !isCurrent && ports.clock.monotonicMs() >= last.reusedUntilMs;
  }

  async #scan(): Promise<void> {
    const { state, ports } = this.#core;
    const { signal } = this.#stopped;
    const startMs = ports.clock.monotonicMs();
    const dataBytes = state.mvcc.uncompressedBytes();
    const report = await this.#measure(signal).catch((error: Error) => {
      // The rest of the diagnosis matters most when the store is failing.
      if (!signal.aborted) ports.logger.warn("failed to measure disk usage", { error: error.message });
      return undefined;
    });
    const endMs = ports.clock.monotonicMs();
    this.#last = { report, dataBytes, reusedUntilMs: endMs + reuseFactor * (endMs - startMs) };
    this.#running = undefined;
  }

  /** A scan lists keys without directories one by one, so their prefix, such as `session:`, needs a second one. */
  async #measure(signal: AbortSignal): Promise<UsageReport> {
    const { mvcc } = this.#core.state;
    const report = await mvcc.usage(query, { signal });
    if ((report.prefixes[0]?.storedBytes ?? 0) >= dataShareMin * report.total.storedBytes) return report;
    const prefix = heaviestFlatPrefix(report);
    if (prefix.length === 0) return report;
    const { total } = await mvcc.usage({ ...query, prefix, depth: 1, limit: 1 }, { signal });
    return { ...report, prefixes: [total] };
  }
}

/** Empty if the report lists no key without directories. */
function heaviestFlatPrefix({ prefixes }: UsageReport): Uint8Array {
  const sums = new Map<string, number>();
  for (const { prefix: key, storedBytes } of prefixes) {
    const word = prefixOf(key);
    if (!word.endsWith("/")) sums.set(word, (sums.get(word) ?? 0) + storedBytes);
  }
  return Buffer.from([...sums].sort(([, one], [, other]) => other - one)[0]?.[0] ?? "", "latin1");
}

/** Names the deepest prefix that dominates, if any does. */
function findDominantPrefix({ total, prefixes }: UsageReport, membersNearQuota: readonly MemberCondition[]): Finding[] {
  const quotaBytes = Math.min(...membersNearQuota.map((member) => Number(member.quotaBytes)));
  const bytesMin = Math.max(dataShareMin * total.storedBytes, quotaShareMin * quotaBytes);
  const dominant = prefixes.findLast(({ storedBytes }) => storedBytes >= bytesMin);
  if (dominant === undefined) return [];
  const { prefix, ...sums } = dominant;
  const { keys, liveBytes, historyBytes, storedBytes } = sums;
  const quoted = quoteGoBytes(prefix);
  const percent = Math.floor((100 * storedBytes) / quotaBytes);
  const sentence = `The prefix ${quoted} fills ${percent} % of the quota: ${formatGoBytes(liveBytes)} in ${keys} live ${keys === 1 ? "key" : "keys"}, and ${formatGoBytes(historyBytes)} of history.`;
  // Clients choose the keys, so the prefix stays out of commands that an operator might paste.
  const advice =
    historyBytes > liveBytes
      ? "Most of it is history, which --auto-compaction-retention limits."
      : "Most of it is current data, so delete the keys with this prefix that are not needed.";
  const about = membersNearQuota.map(({ memberId }) => memberId);
  const facts = { prefix: quoted.slice(1, -1), ...sums, quotaBytes };
  return [finding({ severity: Severity.WARNING, kind: "prefix-fills-quota", sentence, advice, about }, facts)];
}
