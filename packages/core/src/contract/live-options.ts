import type { AutoCompactionOptions, CoreOptions } from "./core-options.js";

/**
 * Which backups are kept, by their age, their number and a number of days. 0 disables a rule. A rule that is
 * `defaulted` was not given, so it never shortens what the archive remembers.
 */
export type BackupRetention = Readonly<{
  ageMs: number;
  count: number;
  days?: number;
  defaulted?: readonly ("ageMs" | "days")[];
}>;

type Options = Pick<CoreOptions, "store" | "maintenance" | "reportedQuotaBytes">;

/**
 * The options of the core that cluster settings can change while the member runs. Read them at each use: `CoreOptions`
 * has only the values of the flags.
 */
export class LiveOptions {
  autoCompaction: AutoCompactionOptions;
  /** Undefined until a cluster setting has changed it. */
  backupRetention: BackupRetention | undefined;
  /** Bytes that the database may have; undefined for no bound. */
  quotaBytes: number | undefined;
  /** When the quota was last raised, on the monotonic clock. */
  quotaRaisedAtMs = -Infinity;
  readonly #options: Options;
  readonly #onQuota: (bytes: number | undefined) => void;

  constructor(options: Options, onQuota: (bytes: number | undefined) => void) {
    this.#options = options;
    this.#onQuota = onQuota;
    this.quotaBytes = options.store.quotaBytes;
    this.autoCompaction = options.maintenance?.autoCompaction ?? { mode: "off" };
  }

  /** The quota that status and metrics report, which is negative if it is disabled. */
  get reportedQuotaBytes(): number {
    const { store, reportedQuotaBytes } = this.#options;
    return this.quotaBytes === store.quotaBytes ? reportedQuotaBytes : (this.quotaBytes ?? -1);
  }

  setQuota(bytes: number | undefined, nowMs: number): void {
    if ((bytes ?? Infinity) > (this.quotaBytes ?? Infinity)) this.quotaRaisedAtMs = nowMs;
    this.quotaBytes = bytes;
    this.#onQuota(bytes);
  }
}

/**
 * The fraction of the quota that the database may fill when it is converted to a newer data format. The conversion adds
 * checksums, and must not raise the NOSPACE alarm.
 */
const formatUpgradeQuotaShare = 0.9;

/** The limits of the store that follow from the quota. */
export function storeLimitsOf(quotaBytes = Infinity): { quotaBytes: number; conversionBytesMax: number } {
  return { quotaBytes, conversionBytesMax: quotaBytes * formatUpgradeQuotaShare };
}
