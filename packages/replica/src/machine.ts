import { isAsyncFunction, isPromise } from "node:util/types";
import { crc32 } from "node:zlib";
import { withCode } from "@quorate/common/internal";
import { check } from "./replica-error.js";
import type { SnapshotCodec } from "./snapshot-codec.js";
import { StateSummarizer, type StateSummary } from "./state-summary.js";

type Commands<Command, Result> = {
  /**
   * Changes the state. It is synchronous and deterministic: no clock, no randomness and no I/O.
   * @param index the command's position in the log. It is the same on all members, and grows with gaps.
   * The replica always passes exactly one. Other callers, such as a test, may omit it.
   */
  apply(command: Command, ...index: number[]): Result;
  /**
   * Members compare the results of `apply` to detect divergence. If this is set, they compare what it returns for each
   * result instead.
   */
  comparedValue?(result: Result): unknown;
};

/** A state machine whose state is saved as one value. */
export type ValueMachine<Command, Result, State> = Commands<Command, Result> & {
  /** Returns the whole state. It is encoded before the next command is applied, so it need not be a copy. */
  snapshot(): State | Promise<State>;
  /** Replaces the whole state. */
  restore(state: State): unknown;
};

/** A state machine whose state is saved record by record, so that it is never in memory twice. */
export type StreamingMachine<Command, Result, Item> = Commands<Command, Result> & {
  /** Yields the whole state. No command is applied until the iteration ends, unless `isSnapshotImmutable` is set. */
  snapshotStream(): Iterable<Item> | AsyncIterable<Item>;
  /** Replaces the whole state. It must read all records. */
  restoreStream(records: AsyncIterable<Item>): Promise<unknown>;
  /** True: once the stream has yielded its first record, commands no longer affect it, and may be applied meanwhile. */
  readonly isSnapshotImmutable?: boolean;
};

export type Machine<Command, Result, State> =
  ValueMachine<Command, Result, State> | StreamingMachine<Command, Result, State>;

/** Adapts either kind of machine to one interface, in which a snapshot is a stream of encoded records. */
export type RecordMachine = Readonly<{
  apply(command: unknown, index: number): unknown;
  comparedValue(result: unknown): unknown;
  /** Identifies `comparedValue` by its source text. Values of different functions are not compared. */
  comparisonMethod: number;
  /** Computes a fingerprint of the current state, which shows whether a restore has reproduced the saved one. */
  summarize(signal: AbortSignal): Promise<StateSummary>;
  records(summarizer?: StateSummarizer): AsyncIterable<Uint8Array>;
  restore(records: AsyncIterable<Uint8Array>): Promise<void>;
  isSnapshotImmutable: boolean;
}>;

const mustBeSynchronous = "machine.apply must be synchronous, and must not return a promise";

/** @throws ReplicaError "replica/invalid-argument". */
export function adaptMachine(given: Machine<unknown, unknown, unknown>, codec: SnapshotCodec): RecordMachine {
  check(typeof given?.apply === "function" && typeof given === "object", "machine must be an object with apply");
  check(!isAsyncFunction(given.apply), mustBeSynchronous);
  check(["undefined", "function"].includes(typeof given.comparedValue), "machine.comparedValue must be a function");
  const machine = "snapshotStream" in given ? given : asStreamingMachine(given);
  check(
    typeof machine.snapshotStream === "function" && typeof machine.restoreStream === "function",
    "machine.snapshotStream and machine.restoreStream must both be functions",
  );
  return {
    isSnapshotImmutable: machine.isSnapshotImmutable === true,
    comparisonMethod: given.comparedValue === undefined ? 0 : crc32(String(given.comparedValue)),
    apply(command, index) {
      const result = machine.apply(command, index);
      if (!isPromise(result)) return result;
      result.catch(() => {});
      throw withCode("argument/invalid", new TypeError(mustBeSynchronous));
    },
    comparedValue(result) {
      try {
        return given.comparedValue === undefined ? result : given.comparedValue(result);
      } catch {
        // The command has succeeded, and its proposer must get the result.
        return result;
      }
    },
    async summarize(signal) {
      const summarizer = new StateSummarizer();
      for await (const record of await machine.snapshotStream()) {
        summarizer.add(record);
        if (summarizer.isFull || signal.aborted) break;
      }
      return summarizer.summary;
    },
    async *records(summarizer) {
      const encode = codec.createEncoder();
      for await (const record of await machine.snapshotStream()) {
        summarizer?.add(record);
        yield encode(record);
      }
    },
    async restore(records) {
      const decode = codec.createDecoder();
      let isRead = false;
      async function* decoded(): AsyncIterable<unknown> {
        for await (const record of records) yield decode(record);
        isRead = true;
      }
      await machine.restoreStream(decoded());
      if (!isRead)
        throw withCode(
          "argument/invalid",
          new TypeError("machine.restoreStream returned before it had read all records"),
        );
    },
  };
}

function asStreamingMachine(
  machine: ValueMachine<unknown, unknown, unknown>,
): StreamingMachine<unknown, unknown, unknown> {
  check(
    typeof machine.snapshot === "function" && typeof machine.restore === "function",
    "machine must have the functions snapshot and restore, or snapshotStream and restoreStream",
  );
  return {
    isSnapshotImmutable: true,
    apply: (command, index) => machine.apply(command, index),
    snapshotStream: () => [machine.snapshot()],
    async restoreStream(records) {
      for await (const state of records) await machine.restore(state);
    },
  };
}
