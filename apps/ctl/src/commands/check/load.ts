import { ClientError, rpcs } from "@quorate/client";
import { prefixEnd } from "@quorate/common/internal";
import { CommandFailure } from "../../command-failure.js";
import { errorText } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { argumentBytes } from "../../cli/argument-bytes.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { ProcessIo } from "../../process-io.js";
import type { WireRange } from "../key-range.js";

/** The workload sizes that --load accepts. */
export type LoadName = "s" | "m" | "l" | "xl";

/** The timeout of one write. It ensures that a check ends even if the cluster has stopped. */
export const writeTimeoutMs = 60_000;
/** The timeout of each cleanup step. The largest check leaves three million keys to delete. */
const cleanUpTimeoutMs = 600_000;

/** The flags of all checks. @param prefix the default of --prefix. */
export function checkFlags(prefix: string) {
  return {
    load: { kind: "string", default: "s", help: "workload size: s(small), m(medium), l(large), xl(xLarge)" },
    "auto-compact": { kind: "bool", help: "compact the history after the check" },
    "auto-defrag": { kind: "bool", help: "defragment the storage after the check" },
    prefix: { kind: "string", default: prefix, help: "prefix for the test keys; it must not contain any keys" },
  } as const satisfies FlagTable;
}

const loads: Readonly<Record<string, LoadName>> = {
  s: "s",
  small: "s",
  m: "m",
  medium: "m",
  l: "l",
  large: "l",
  xl: "xl",
  xLarge: "xl",
};

/** @throws CommandFailure, exit code 4 */
export function readLoad(name: string): LoadName {
  const load = Object.hasOwn(loads, name) ? loads[name] : undefined;
  if (load !== undefined) return load;
  throw new CommandFailure(ExitCode.BadFeature, `unknown load option ${name}`);
}

/** The range of all keys with a prefix. */
export function keysUnder(prefix: string): WireRange {
  const key = argumentBytes(prefix);
  return key.length === 0 ? { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) } : { key, rangeEnd: prefixEnd(key) };
}

/**
 * Requires the prefix to be empty, because the check ends by deleting all keys under it.
 * @throws CommandFailure with `hint` as its message, exit code 3
 */
export async function requireNoKeys(session: Session, prefix: string, hint: string): Promise<void> {
  const { kvs } = await session.call(rpcs.range, { ...keysUnder(prefix), limit: 1n });
  if (kvs.length > 0) throw new CommandFailure(ExitCode.InvalidInput, hint);
}

/** The latency statistics and error counts of a check's requests. */
export class RequestStats {
  readonly #errors = new Map<string, number>();
  #count = 0;
  #sumSeconds = 0;
  // The sum of the squared latencies, from which the standard deviation is computed.
  #squaresSeconds = 0;
  #slowestSeconds = 0;

  /** Runs one request and counts it. */
  async measure(request: () => Promise<unknown>, { clock }: Pick<ProcessIo, "clock">): Promise<void> {
    const startMs = clock.nowMs();
    try {
      await request();
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const text = errorText(error);
      this.#errors.set(text, (this.#errors.get(text) ?? 0) + 1);
      return;
    }
    const seconds = (clock.nowMs() - startMs) / 1_000;
    this.#count += 1;
    this.#sumSeconds += seconds;
    this.#squaresSeconds += seconds * seconds;
    this.#slowestSeconds = Math.max(this.#slowestSeconds, seconds);
  }

  /** Requests that succeeded. */
  get count(): number {
    return this.#count;
  }

  get slowestSeconds(): number {
    return this.#slowestSeconds;
  }

  get deviationSeconds(): number {
    if (this.#count === 0) return 0;
    const mean = this.#sumSeconds / this.#count;
    return Math.sqrt(Math.max(0, this.#squaresSeconds / this.#count - mean * mean));
  }

  /** The report lines for the failed requests, if any. */
  failureLines(): string[] {
    if (this.#errors.size === 0) return [];
    return ["FAIL: too many errors", ...[...this.#errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`)];
  }
}

/** Deletes the keys of a check, then compacts and defragments if the flags request it. */
export async function cleanUp(
  session: Session,
  keys: WireRange,
  context: CommandContext<ReturnType<typeof checkFlags>>,
): Promise<void> {
  const { flags } = context;
  const print = (line: string) => context.printText((page) => page.line(line));
  const { header } = await session.call(rpcs.deleteRange, keys, { timeoutMs: cleanUpTimeoutMs });
  const revision = header?.revision ?? 0n;
  if (flags["auto-compact"]) {
    print(`Compacting with revision ${revision}`);
    await session.call(rpcs.compact, { revision, physical: true }, { timeoutMs: cleanUpTimeoutMs });
    print(`Compacted with revision ${revision}`);
  }
  if (!flags["auto-defrag"]) return;
  for (const endpoint of session.endpoints) {
    print(`Defragmenting "${endpoint}"`);
    await session.call(rpcs.defragment, {}, { endpoint, timeoutMs: cleanUpTimeoutMs });
    print(`Defragmented "${endpoint}"`);
  }
}
