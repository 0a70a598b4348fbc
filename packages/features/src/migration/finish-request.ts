import type { Clock, MemberId, SpanContext, Timer } from "@quorate/common";
import { MigrationFinishResponse } from "@quorate/proto";
import type { MigrationMember } from "@quorate/proto/internal";
import { encodeMigrationFinish, type Fault } from "@quorate/state-machine";
import { type Comparison, emptyComparison } from "./latest-comparisons.js";
import type { MigrationDependencies } from "./feature.js";
import { findObstacle, findUnchecked } from "./migration-status.js";

type Dependencies = Pick<MigrationDependencies, "state" | "requests" | "headers" | "requestIds" | "proposals"> &
  Readonly<{
    /** Waits until every entry that is committed now is applied. @returns the error if the ReadIndex fails. */
    catchUp(): Promise<Fault | undefined>;
    describeMembers(comparison: Comparison): Promise<readonly MigrationMember[]>;
    /** Compares the hashes of all members' data. */
    compareAll(isCallerWaiting: () => boolean): Promise<Comparison>;
  }>;

/**
 * Registers a request that ends when its caller cancels. @returns a function that says whether the caller still waits.
 */
export function enterAbandonable(requests: Dependencies["requests"], serial: number): () => boolean {
  let isCallerWaiting = true;
  const cancel = (): void => {
    isCallerWaiting = false;
  };
  requests.register(serial, { isAbandonable: true, cancel });
  return () => isCallerWaiting;
}

/**
 * Serves `Migration/Finish`: proposes the end of the migration from etcd if all members run Quorate and have the same
 * data. Afterwards no etcd member can join.
 */
export class FinishRequests {
  readonly #dependencies: Dependencies;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #timers = new Set<Timer>();

  constructor(dependencies: Dependencies, { requestTimeoutMs }: Readonly<{ requestTimeoutMs: number }>, clock: Clock) {
    this.#dependencies = dependencies;
    this.#timeoutMs = requestTimeoutMs;
    this.#clock = clock;
  }

  async serve(serial: number, trace: SpanContext | undefined): Promise<void> {
    const { state, requests, headers } = this.#dependencies;
    // The comparison can take minutes, and a command that the operator has interrupted must not take effect afterwards.
    const isCallerWaiting = enterAbandonable(requests, serial);
    const outcome = await this.#check(isCallerWaiting);
    if (!isCallerWaiting()) return;
    if (state.compatibility.isFinished) {
      return requests.respond(serial, [headers.current(), MigrationFinishResponse.encode({ alreadyFinished: true })]);
    }
    if ("code" in outcome) return requests.fail(serial, outcome);
    const rejection = requests.recheckPermission(serial);
    if (rejection === undefined) this.#propose(serial, outcome, trace);
    else requests.fail(serial, rejection);
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  /**
   * Checks whether the migration can end. The data is compared only if there is no other obstacle, because an etcd
   * member applies no entries while it scans its store for a hash.
   * @returns the IDs of all members, or the error.
   */
  async #check(isCallerWaiting: () => boolean): Promise<readonly MemberId[] | Fault> {
    const { catchUp, describeMembers, compareAll } = this.#dependencies;
    const fault = await catchUp();
    if (fault !== undefined) return fault;
    let members = await describeMembers(emptyComparison);
    let reason = findObstacle(members)?.reason;
    if (reason === undefined) {
      members = await describeMembers(await compareAll(isCallerWaiting));
      reason = findObstacle(members)?.reason ?? findUnchecked(members);
    }
    if (reason !== undefined) return { code: "server/migration-not-ready", reason };
    return members.map(({ ID }) => ID as MemberId);
  }

  /** The request has no timeout of its own, so the proposal gets the usual one here. */
  #propose(serial: number, members: readonly MemberId[], trace: SpanContext | undefined): void {
    const { requests, requestIds, proposals } = this.#dependencies;
    const cancel = (): void => proposals.cancel(serial);
    requests.register(serial, {
      isAbandonable: true,
      cancel,
      timeOut: () => proposals.timeOut(serial, this.#timeoutMs),
    });
    const timer = this.#clock.after(this.#timeoutMs, () => {
      this.#timers.delete(timer);
      requests.timeOut(serial, this.#timeoutMs);
    });
    this.#timers.add(timer);
    proposals.propose(serial, encodeMigrationFinish(members, { proposer: requestIds.proposer, serial }), trace);
  }
}
