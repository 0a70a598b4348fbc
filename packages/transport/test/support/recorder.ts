import type { LogFields, Logger, Meter, MetricDefinition } from "@quorate/common";
import type { MetricLabels } from "@quorate/common/internal";
import { ManualClock } from "./manual-clock.js";

/** Lets promises and one iteration of the event loop pass. */
export const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Ports that keep what is logged and counted, with a manual clock and the highest of all random numbers. */
export function buildRecorder() {
  const lines: [string, LogFields | undefined][] = [];
  const at = (level: string) => (message: string, fields?: LogFields) =>
    void lines.push([`${level}: ${message}`, fields]);
  const logger: Logger = { debug() {}, info: at("info"), warn: at("warn"), error: at("error"), fatal: at("fatal") };
  const definitions: [string, MetricDefinition][] = [];
  /** By name without `transport.`, and labels, such as `peer.sent To=2`. A histogram has the sum of its values. */
  const values: Record<string, number> = {};
  const define = (kind: string, definition: MetricDefinition) => {
    definitions.push([kind, definition]);
    return (value: number, labels: MetricLabels = {}): void => {
      const pairs = Object.entries(labels).map((pair) => pair.join("="));
      const key = [definition.name.replace("transport.", ""), ...pairs].join(" ");
      values[key] = value + (kind === "gauge" ? 0 : (values[key] ?? 0));
    };
  };
  const meter: Meter = {
    counter: (definition) => ({ add: define("counter", definition) }),
    gauge: (definition) => ({ set: define("gauge", definition) }),
    histogram: (definition) => ({ record: define("histogram", definition) }),
  };
  const clock = new ManualClock();
  const random = { integer: (_: number, max: number) => max, bytes: (length: number) => new Uint8Array(length) };
  return { ports: { clock, logger, meter, random }, clock, lines, values, definitions };
}
