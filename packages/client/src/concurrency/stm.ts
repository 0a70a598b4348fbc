import process from "node:process";
import type { Span } from "@opentelemetry/api";
import { checkType } from "@quorate/common";
import { callOptionsOf, type CallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { checkCallOptions, checked } from "../checks.js";
import { ClientError } from "../client-error.js";
import { checkedMs } from "../clock.js";
import { commitTxn } from "../kv/txn.js";
import { guardOf } from "./fence.js";
import type { Lock } from "./lock.js";
import { type StmView, View } from "./stm-view.js";
import type { OwnNames } from "../option-names.js";

const transactNames = { runsMax: "any", lock: "any" } satisfies OwnNames<StmOptions>;

/** The options of `transact`. */
export type StmOptions = CallOptions & {
  /** Runs the block at most so often before it gives up with "client/conflict". Default 32. */
  readonly runsMax?: number | undefined;
  /**
   * Writes only while this lock or leadership is held, however late the commit arrives. Else it fails with
   * "client/lock-lost".
   */
  readonly lock?: Pick<Lock, "key" | "revision"> | undefined;
};

const runsMaxDefault = 32;
const backoffMaxMs = 5_000;

/**
 * Software transactional memory (STM): runs `block` against a snapshot, and commits its writes if nothing that it has
 * read was changed meanwhile. Otherwise it runs the block again. This is serializable and optimistic, so the block must
 * do no harm when it runs several times.
 * @returns what the run that was committed returned.
 * @throws ClientError "client/conflict", "client/lock-lost", "client/not-awaited"; whatever `block` throws, and then nothing is written.
 */
export async function runStm<T>(
  caller: Caller,
  block: (view: StmView) => Promise<T> | T,
  options: StmOptions,
  span: Span,
): Promise<T> {
  checkCallOptions(options, transactNames);
  checked("client/bad-option", () => checkType(block, "the first argument of transact", "function"));
  const guard = options.lock === undefined ? undefined : guardOf(options.lock);
  const runsMax = options.runsMax ?? runsMaxDefault;
  const { clock, random } = caller.ports;
  const deadlineMs = clock.nowMs() + checkedMs("timeoutMs", options.timeoutMs ?? Number.POSITIVE_INFINITY);
  /** The options of the next request. @throws ClientError if the transaction must end instead. */
  const nextCallOptions = (): CallOptions => {
    caller.checkActive(options.signal);
    if (options.timeoutMs === undefined) return callOptionsOf(options);
    const timeoutMs = deadlineMs - clock.nowMs();
    if (timeoutMs > 0) return { ...callOptionsOf(options), timeoutMs };
    throw new ClientError({ code: "client/deadline", message: "the transaction did not commit before its deadline" });
  };
  /** Abandons a run that outlasts the deadline, the signal or the client. Its outcome is then ignored. */
  const runBlock = async (view: View): Promise<T> => {
    const running = Promise.resolve(block(view));
    const settled = new AbortController();
    const finish = () => settled.abort();
    running.then(finish, finish);
    for (;;) {
      await caller.pause(deadlineMs - clock.nowMs(), options.signal, settled.signal);
      if (settled.signal.aborted) return running;
      nextCallOptions(); // Throws, unless the timer fired early.
    }
  };
  let startMs = clock.nowMs();
  for (let run = 1; run <= runsMax; run += 1) {
    if (run > 1) {
      // Runs conflict when they overlap, so the duration of a run is the unit of the backoff.
      const windowMs = Math.min(backoffMaxMs, Math.max(1, clock.nowMs() - startMs) * 2 ** (run - 2));
      await caller.pause(Math.min(windowMs * random(), deadlineMs - clock.nowMs()), options.signal);
      startMs = clock.nowMs();
    }
    caller.checkActive(options.signal);
    span.setAttribute("client.runs", run);
    const view = new View(caller, nextCallOptions);
    let result: T;
    try {
      result = await runBlock(view);
    } catch (error) {
      // The snapshot's revision was compacted during the attempt, so it is repeated at a newer one.
      if (error instanceof ClientError && error.code === "etcd/compacted") continue;
      throw error;
    }
    // Callbacks that the block has not awaited now run until they end or wait for I/O.
    await new Promise((resolve) => process.nextTick(resolve));
    const { conditions, operations } = view.finish();
    if (operations.length === 0) return result; // reads of one revision are consistent by themselves
    const txn = { if: [...(guard?.conditions ?? []), ...conditions], success: operations, failure: guard?.reads };
    // Counts the attempts of the commit whose outcome is unknown.
    let uncertain = 0;
    const response = await commitTxn(caller, txn, { ...nextCallOptions(), onUncertain: () => uncertain++ });
    if (response.succeeded) return result;
    if (uncertain > 0) {
      // With `retryWrites: "always"`, another run could apply the transaction twice.
      const message = "the commit was retried and conflicted, possibly with its own first attempt";
      throw new ClientError({ code: "client/conflict", message, mayHaveRun: true });
    }
    guard?.check(response.results);
  }
  const message = `the transaction conflicted with concurrent writes ${runsMax} times in a row`;
  throw new ClientError({ code: "client/conflict", message });
}
