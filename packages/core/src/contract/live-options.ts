import type { AutoCompactionOptions, CoreOptions } from "./core-options.js";

/**
 * The options of the core that cluster settings can change while the member runs. Read them at each use: `CoreOptions`
 * has only the values of the flags.
 */
export class LiveOptions {
  /** Bytes that the database may have; undefined for no bound. */
  quotaBytes: number | undefined;
  autoCompaction: AutoCompactionOptions;

  constructor({ store, maintenance }: Pick<CoreOptions, "store" | "maintenance">) {
    this.quotaBytes = store.quotaBytes;
    this.autoCompaction = maintenance?.autoCompaction ?? { mode: "off" };
  }
}
