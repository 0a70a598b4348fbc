import { prefixEnd } from "@quorate/common/internal";
import type { Committed, KeyRange, Mvcc } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family, GaugeCell } from "@quorate/telemetry/internal";

type PrefixCounters = Readonly<{
  start: string;
  range: KeyRange;
  keys: GaugeCell;
  puts: CounterCell;
  deletes: CounterCell;
  bytes: CounterCell;
}>;

/**
 * Counts keys and writes under the prefixes in the settings. Prefixes are configured and not discovered, since a reader
 * of the metrics may have no permission to read keys. `metrics.own` registers a metric that etcd lacks.
 */
export class PrefixMetrics {
  readonly #counters: readonly PrefixCounters[];

  constructor(prefixes: readonly string[], metrics: Metrics) {
    const counter = (name: string, help: string): Family<CounterCell> =>
      metrics.own(name, { type: "counter", help, labels: ["prefix"] }) as Family<CounterCell>;
    const keys = metrics.own("quorate_prefix_keys", {
      type: "gauge",
      help: "Number of keys with the prefix.",
      labels: ["prefix"],
    }) as Family<GaugeCell>;
    const puts = counter("quorate_prefix_puts_total", "Total number of puts to keys with the prefix.");
    const deletes = counter("quorate_prefix_deletes_total", "Total number of deleted keys with the prefix.");
    const bytes = counter(
      "quorate_prefix_written_bytes_total",
      "Total bytes of records written to keys with the prefix.",
    );
    this.#counters = prefixes.map((prefix) => {
      const start = Buffer.from(prefix);
      return {
        start: start.toString("latin1"),
        range: keyRangeFromWire(start, prefixEnd(start)),
        keys: keys.with(prefix),
        puts: puts.with(prefix),
        deletes: deletes.with(prefix),
        bytes: bytes.with(prefix),
      };
    });
  }

  /** Counts committed changes. Without configured prefixes it costs nothing. */
  changed({ changes }: Pick<Committed, "changes">): void {
    if (this.#counters.length === 0) return;
    for (const { kind, keyLatin1, record } of changes) {
      for (const { start, puts, deletes, bytes } of this.#counters) {
        if (!keyLatin1.startsWith(start)) continue;
        if (kind === "delete") deletes.add();
        else {
          puts.add();
          bytes.add(record.length);
        }
      }
    }
  }

  /** Counts the keys. The store knows how many there are without walking through them. */
  collect(mvcc: Mvcc): void {
    for (const { range, keys } of this.#counters) keys.set(mvcc.count(range));
  }
}
