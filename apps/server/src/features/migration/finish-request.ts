import type { Clock, MemberId, SpanContext, Timer } from "@quorate/common";
import { MigrationFinishResponse, type MigrationMember } from "@quorate/proto";
import { encodeMigrationFinish, type ErrorDetail } from "@quorate/state-machine";
import { type Comparison, unchecked } from "./known-comparisons.js";
import type { MigrationParts } from "./feature.js";
import { findObstacle, findUnchecked } from "./migration-survey.js";

type Parts = Pick<MigrationParts, "state" | "requests" | "headers" | "requestIds" | "proposals"> &
  Readonly<{
    /** Waits until every entry that is committed now is applied. @returns the error if the ReadIndex fails. */
    catchUp(): Promise<ErrorDetail | undefined>;
    survey(comparison: Comparison): Promise<readonly MigrationMember[]>;
    compareAll(isWanted: () => boolean): Promise<Comparison>;
  }>;

/**
 * Registers a request that ends when its caller cancels. @returns a function that says whether the caller still waits.
 */
export function enterAbandonable(requests: Parts["requests"], serial: number): () => boolean {
  let isWanted = true;
  const cancel = (): void => {
    isWanted = false;
  };
  requests.register(serial, { isAbandonable: true, cancel });
  return () => isWanted;
}

/** Serves `Migration/Finish`: proposes the end of the migration if all members run Quorate and have the same data. */
export class FinishRequests {
  readonly #parts: Parts;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #timers = new Set<Timer>();

  constructor(parts: Parts, { requestTimeoutMs }: Readonly<{ requestTimeoutMs: number }>, clock: Clock) {
    this.#parts = parts;
    this.#timeoutMs = requestTimeoutMs;
    this.#clock = clock;
  }

  async serve(serial: number, trace: SpanContext | undefined): Promise<void> {
    const { state, requests, headers } = this.#parts;
    // The comparison can take minutes, and a command that the operator has interrupted must not take effect afterwards.
    const isWanted = enterAbandonable(requests, serial);
    const outcome = await this.#check(isWanted);
    if (!isWanted()) return;
    if (state.compatibility.isFinished) {
      return requests.respond(serial, [headers.current(), MigrationFinishResponse.encode({ alreadyFinished: true })]);
    }
    if ("code" in outcome) return requests.fail(serial, outcome);
    const refusal = requests.recheckPermission(serial);
    if (refusal === undefined) this.#propose(serial, outcome, trace);
    else requests.fail(serial, refusal);
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  /**
   * Compares the data only if there is no other obstacle, so that no etcd member scans. @returns the IDs of all
   * members.
   */
  async #check(isWanted: () => boolean): Promise<readonly MemberId[] | ErrorDetail> {
    const { catchUp, survey, compareAll } = this.#parts;
    const fault = await catchUp();
    if (fault !== undefined) return fault;
    let members = await survey(unchecked);
    let reason = findObstacle(members)?.reason;
    if (reason === undefined) {
      members = await survey(await compareAll(isWanted));
      reason = findObstacle(members)?.reason ?? findUnchecked(members);
    }
    if (reason !== undefined) return { code: "server/migration-not-ready", reason };
    return members.map(({ ID }) => ID as MemberId);
  }

  /** The request has no timeout of its own, so the proposal gets the usual one here. */
  #propose(serial: number, members: readonly MemberId[], trace: SpanContext | undefined): void {
    const { requests, requestIds: ids, proposals } = this.#parts;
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
    proposals.propose(serial, encodeMigrationFinish(members, { proposer: ids.proposer, serial }), trace);
  }
}
