import { collectAudit } from "../../../apps/server/dist/metrics/collect-audit.js";
import { collectBackup } from "../../../apps/server/dist/metrics/collect-backup.js";
import { collectBuild } from "../../../apps/server/dist/metrics/collect-build.js";
import { collectCertificates } from "../../../apps/server/dist/metrics/collect-certificates.js";
import { collectDisks } from "../../../apps/server/dist/metrics/collect-disks.js";
import { collectIntegrity } from "../../../apps/server/dist/metrics/collect-integrity.js";
import { collectLoad } from "../../../apps/server/dist/metrics/collect-load.js";
import { collectMemory } from "../../../apps/server/dist/metrics/collect-memory.js";
import { collectQuotas } from "../../../apps/server/dist/metrics/collect-quotas.js";
import { collectClientLoad, collectTraffic, sumOfLoads } from "../../../apps/server/dist/metrics/collect-traffic.js";
import { collectWitness } from "../../../apps/server/dist/metrics/collect-witness.js";
import { observeCore } from "../../../apps/server/dist/metrics/observe-core.js";
import { PrefixMetrics } from "../../../apps/server/dist/metrics/prefix-metrics.js";
import { MvccTelemetry } from "../../../packages/mvcc/dist/jobs/telemetry.js";
import { createMeter, createMetrics } from "../../../packages/telemetry/dist/index.js";
import { GrpcServices } from "../../../packages/transport/dist/index.js";
import { LimitLog } from "../../../packages/transport/dist/limit-log.js";
import { PeerMetrics } from "../../../packages/transport/dist/peers/peer-metrics.js";
import { Instruments } from "../../../packages/wal/dist/instruments.js";
import { code, codeList, plain, type Sections, sortedEntries, table } from "../markdown.ts";
import { productSources, type Repository } from "../repository.ts";

type Metric = Readonly<{ type: string; help: string; labels: readonly string[] }>;

/** The source files that define metrics through a `Meter`. `registeredMetrics` runs each but the last. */
const definingFiles = [
  "packages/mvcc/src/jobs/telemetry.ts",
  "packages/transport/src/limit-log.ts",
  "packages/transport/src/peers/peer-metrics.ts",
  "packages/wal/src/instruments.ts",
  // For users of the library: the server never asks its listeners for this report.
  "packages/transport/src/listener/metric-report.ts",
];

/** prom-client registers these on Linux only. The page lists them by hand, so that it is the same everywhere. */
const linuxOnly = new Set([
  "process_heap_bytes",
  "process_max_fds",
  "process_open_fds",
  "process_virtual_memory_bytes",
]);

export function metricSections(repository: Repository): Sections {
  const all = { ...registeredMetrics(), ...frontThreadMetrics(repository) };
  checkCompleteness(repository, all);
  const rows = sortedEntries(all).filter(([name]) => !linuxOnly.has(name));
  const groups = Object.groupBy(rows, ([name]) => /^(etcd|grpc|quorate|nodejs)_/.exec(name)?.[1] ?? "process");
  return Object.fromEntries(
    Object.entries(groups).map(([group, metrics = []]) => [
      group,
      table(
        ["Metric", "Type", "Labels", "Help"],
        metrics.map(([name, { type, labels, help }]) => [code(name), type, codeList(labels), plain(help)]),
      ),
    ]),
  );
}

/** Registers metrics as a member does. Nothing is collected, so no member, clock or logger is used. */
function registeredMetrics(): Readonly<Record<string, Metric>> {
  const metrics = createMetrics({ grpcMethods: [], isExtensive: true, hasProcessMetrics: true });
  const unused = undefined as never;
  const meter = createMeter(metrics);
  collectBuild(metrics);
  collectLoad(metrics, unused);
  collectAudit(metrics, unused);
  collectBackup(metrics, unused);
  collectCertificates(metrics, unused);
  collectDisks(metrics, unused);
  collectIntegrity(metrics, unused);
  collectWitness(metrics, unused);
  collectQuotas(metrics, unused);
  collectMemory(metrics, { budget: unused, member: unused, guard: undefined, transport: unused });
  collectClientLoad(metrics, () => sumOfLoads([]));
  collectTraffic(metrics, { listeners: [], services: new GrpcServices() });
  observeCore(metrics, new PrefixMetrics([], metrics));
  new MvccTelemetry(undefined, meter);
  new LimitLog({ clock: unused, logger: unused, meter });
  new PeerMetrics(meter);
  new Instruments({ clock: unused, logger: unused, meter });
  return Object.fromEntries(
    metrics.registry.getMetricsAsArray().map((metric) => {
      // Our families have a `spec`; those of prom-client have `labelNames`.
      const { spec, labelNames = [] } = metric as { spec?: Metric; labelNames?: readonly string[] };
      return [metric.name, spec ?? { type: String(metric.type), help: metric.help, labels: labelNames }];
    }),
  );
}

/** These are registered only once threads run, so they are read from the source. */
function frontThreadMetrics(repository: Repository): Readonly<Record<string, Metric>> {
  const source = repository.read("apps/server/src/serving/threads/api-threads.ts");
  const counters = [...source.matchAll(/counter\(\s*"(quorate_\w+)",\s*"([^"]+)"/g)];
  return Object.fromEntries(counters.map(([, name, help]) => [name, { type: "counter", help, labels: ["thread"] }]));
}

/** @throws when the source defines a metric that is not in `all`. */
function checkCompleteness(repository: Repository, all: Readonly<Record<string, Metric>>): void {
  for (const path of productSources(repository)) {
    const source = repository.read(path);
    const isNewFile = /\bmeter\.(counter|gauge|histogram)\(/.test(source) && !definingFiles.includes(path);
    const hasNewName = [...source.matchAll(/"(quorate_\w+)"/g)].some(([, name = ""]) => !Object.hasOwn(all, name));
    if (isNewFile || hasNewName) throw new Error(`${path} defines metrics; register them in ${import.meta.filename}`);
  }
}
