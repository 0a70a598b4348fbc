import {
  collectDefaultMetrics,
  type Metric,
  type MetricObjectWithValues,
  type MetricValue,
  Registry,
} from "prom-client";
import type { CounterCell, GaugeCell } from "./cells.js";
import { addCounts, type MetricIncrements, takeIncrements } from "./counts.js";
import { eventLoopResolutionMs, normalizeEventLoopLag } from "./event-loop-delay.js";
import { etcdFamilies } from "./etcd-families.js";
import { type AnyFamily, expositionContentType, familyText } from "./exposition.js";
import { type CellOf, Family, type FamilySpec, type FamilyType } from "./family.js";
import { readFileDescriptors } from "./file-descriptors.js";
import { GoFamilies } from "./go-families.js";
import { type GrpcMethod, GrpcMetrics } from "./grpc-metrics.js";
import { type Exemplar, openMetricsHeader, openMetricsText } from "./open-metrics.js";

type Strings<Labels extends readonly string[]> = { -readonly [Index in keyof Labels]: string };

/** A family whose series are found by the values of its labels, as many as the family has. */
export interface LabelledFamily<Type extends FamilyType, Labels extends readonly string[]> {
  /** Returns the cell of one series, and creates it on first use. Hot paths should keep the cell. */
  with(...labelValues: Strings<Labels>): CellOf<Type>;
  remove(...labelValues: Strings<Labels>): void;
}

/** The name of a family of etcd's. */
export type EtcdFamilyName = keyof typeof etcdFamilies;

/**
 * etcd's families: a cell for each one without labels, a `LabelledFamily` for each of the others.
 */
export type EtcdMetrics = {
  readonly [Name in EtcdFamilyName]: (typeof etcdFamilies)[Name]["labels"] extends readonly []
    ? CellOf<(typeof etcdFamilies)[Name]["type"]>
    : LabelledFamily<(typeof etcdFamilies)[Name]["type"], (typeof etcdFamilies)[Name]["labels"]>;
};

/** Selects the metrics to create. */
export type MetricsOptions = Readonly<{
  /** Methods whose series exist at 0 from the start. */
  grpcMethods: readonly GrpcMethod[];
  /** With the latency histogram of gRPC calls (`--metrics=extensive`). */
  isExtensive?: boolean;
  /**
   * Adds `process_*`, `go_*` and Node's own metrics. They monitor the event loop and the garbage collector, so enable
   * them only once per process.
   */
  hasProcessMetrics?: boolean;
}>;

/** All metrics of a process. */
export interface Metrics {
  /** etcd's families under their names: `metrics.etcd.etcd_server_has_leader.set(1)`. */
  readonly etcd: EtcdMetrics;
  readonly grpc: GrpcMetrics;
  /** The prom-client registry that holds everything, for tools made for it. */
  readonly registry: Registry;
  readonly contentType: string;
  /**
   * Registers a collector, which is awaited before each scrape. It suits gauges that are cheaper to compute on demand.
   */
  onCollect(run: () => void | Promise<void>): void;
  /**
   * Runs the collectors, then returns and resets the counters and histograms. A worker thread counts locally, and its
   * parent merges the result with `addCounts`.
   */
  takeCounts(): Promise<MetricIncrements>;
  /** Adds what the metrics of another thread have counted, for the families that are here as well. */
  addCounts(counts: MetricIncrements): void;
  /** Collects all current values in prom-client's format. */
  read(): Promise<readonly MetricObjectWithValues<MetricValue<string>>[]>;
  /** Sets the source of the exemplars for histogram buckets. */
  exemplarsFrom(find: () => readonly Exemplar[]): void;
  /** Adds a family that etcd does not have, or returns the existing one of that name. */
  own(name: string, spec: FamilySpec): AnyFamily;
  /**
   * The text for Prometheus: families sorted by name.
   * @param options.withOwn also the families that etcd does not have (`quorate_*`, `nodejs_*`).
   * @param options.isOpenMetrics use the OpenMetrics format, which supports exemplars.
   */
  expose(options?: { withOwn?: boolean; isOpenMetrics?: boolean }): Promise<string>;
}

/** Makes all families of etcd's, and the pre-created series of a gRPC server. */
export function createMetrics(options: MetricsOptions): Metrics {
  const registry = new Registry();
  // `standard` has the families that etcd also exposes, and `own` those that only Quorate has.
  const standard = new Map<string, AnyFamily>();
  const add = (family: AnyFamily): AnyFamily => {
    registry.registerMetric(family as unknown as Metric<string>);
    return family;
  };
  const addStandard = (family: AnyFamily): AnyFamily => {
    standard.set(family.name, add(family));
    return family;
  };
  const etcd = Object.fromEntries(
    Object.entries(etcdFamilies).map(([name, spec]) => {
      const family = addStandard(new Family(name, spec));
      return [name, spec.labels.length === 0 ? family.with() : family];
    }),
  ) as unknown as EtcdMetrics;
  const grpc = new GrpcMetrics(options.grpcMethods, { isExtensive: options.isExtensive === true });
  for (const family of grpc.families) addStandard(family);
  const scrapes = new ScrapeMetrics();
  for (const family of scrapes.families) addStandard(family);
  const collectors: (() => void | Promise<void>)[] = [];
  const collectAll = async (): Promise<void> => {
    for (const collect of collectors) await collect();
  };
  collectors.push(() => collectFileDescriptors(etcd));
  if (options.hasProcessMetrics === true) {
    collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: eventLoopResolutionMs });
    normalizeEventLoopLag(registry);
    const go = new GoFamilies(`node-${process.version}`, registry);
    for (const family of go.families) addStandard(family);
    collectors.push(() => go.collect());
  }
  let findExemplars: () => readonly Exemplar[] = () => [];
  const own = new Map<string, AnyFamily>();
  const ownFamily = (name: string, spec: FamilySpec): AnyFamily => {
    const family = own.get(name) ?? add(new Family(name, spec));
    own.set(name, family);
    return family;
  };
  if (options.hasProcessMetrics === true) collectors.push(countBusyTime(ownFamily));
  return {
    etcd,
    grpc,
    registry,
    contentType: expositionContentType,
    onCollect: (run) => {
      collectors.push(run);
    },
    takeCounts: async () => {
      await collectAll();
      return takeIncrements([...standard.values(), ...own.values()]);
    },
    addCounts: (counts) => addCounts((name) => standard.get(name) ?? own.get(name), counts),
    read: async () => {
      await collectAll();
      return registry.getMetricsAsJSON();
    },
    exemplarsFrom: (find) => {
      findExemplars = find;
    },
    own: ownFamily,
    expose: (wanted) =>
      scrapes.count(async () => {
        await collectAll();
        const isOpenMetrics = wanted?.isOpenMetrics === true;
        // The families that this package formats itself, as opposed to those that prom-client has made.
        const ours = [...standard.keys(), ...own.keys()];
        // OpenMetrics drops `_total` from the name of a counter, so it needs all family names to avoid a collision.
        const names = isOpenMetrics
          ? new Set([...ours, ...registry.getMetricsAsArray().map(({ name }) => name)])
          : undefined;
        const others = await libraryTexts(registry, ours, names);
        const exemplars = isOpenMetrics ? findExemplars() : [];
        const textOf = (family: AnyFamily): string =>
          names ? openMetricsText(family, exemplars, names) : familyText(family);
        const texts = new Map<string, string>();
        for (const [name, family] of standard) texts.set(name, textOf(family));
        for (const [name, text] of others) {
          if (wanted?.withOwn === true || /^(process|go)_/.test(name)) texts.set(name, text);
        }
        if (wanted?.withOwn === true) for (const [name, family] of own) texts.set(name, textOf(family));
        const text = [...texts.keys()]
          .sort()
          .map((name) => texts.get(name))
          .join("");
        return isOpenMetrics ? `${text}# EOF\n` : text;
      }),
  };
}

/** Families that prom-client made, as text. */
async function libraryTexts(
  registry: Registry,
  ours: readonly string[],
  openMetricsNames: ReadonlySet<string> | undefined,
): Promise<ReadonlyMap<string, string>> {
  const skip = new Set(ours);
  const texts = new Map<string, string>();
  for (const metric of registry.getMetricsAsArray()) {
    if (skip.has(metric.name)) continue;
    const text = `${(await registry.getSingleMetricAsString(metric.name)).trimEnd()}\n`;
    texts.set(
      metric.name,
      openMetricsNames ? openMetricsHeader(metric, openMetricsNames) + text.replaceAll(/^#.*\n/gm, "") : text,
    );
  }
  return texts;
}

/** Counts the event loop's busy time. Its rate approaches 1 when the main thread is saturated. */
function countBusyTime(own: Metrics["own"]): () => void {
  const help = "Total time that the event loop of the main thread was busy.";
  const family = own("quorate_event_loop_active_seconds_total", {
    type: "counter",
    help,
    labels: [],
  }) as Family<CounterCell>;
  let reportedMs = 0;
  return () => {
    const { active } = performance.eventLoopUtilization();
    family.with().add((active - reportedMs) / 1000);
    reportedMs = active;
  };
}

function collectFileDescriptors(etcd: EtcdMetrics): void {
  const { used, limit } = readFileDescriptors();
  etcd.os_fd_used.set(used);
  etcd.os_fd_limit.set(limit);
}

/** Counts scrapes, under the metric names of Go's Prometheus handler. */
class ScrapeMetrics {
  readonly #inFlight: Family<GaugeCell>;
  readonly #total: Family<CounterCell>;
  readonly families: readonly AnyFamily[];

  constructor() {
    this.#inFlight = new Family("promhttp_metric_handler_requests_in_flight", {
      type: "gauge",
      help: "Current number of scrapes being served.",
      labels: [],
    });
    this.#total = new Family("promhttp_metric_handler_requests_total", {
      type: "counter",
      help: "Total number of scrapes by HTTP status code.",
      labels: ["code"],
    });
    for (const code of ["200", "500", "503"]) this.#total.with(code);
    this.families = [this.#inFlight, this.#total];
  }

  async count(expose: () => Promise<string>): Promise<string> {
    this.#inFlight.with().add(1);
    try {
      const text = await expose();
      this.#total.with("200").add();
      return text;
    } catch (error) {
      this.#total.with("500").add();
      throw error;
    } finally {
      this.#inFlight.with().add(-1);
    }
  }
}
