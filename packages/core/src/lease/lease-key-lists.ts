import type { Clock, LeaseId, Steps, Timer } from "@quorate/common";
import type { Committed } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import type { ResponseDependencies } from "../respond/responses.js";
import { type Outcome, runPaced } from "../respond/stepped-work.js";
import type { WorkAccount } from "../schedule/scheduler.js";
import { LeaseKeyList } from "./lease-key-list.js";

export const tooManyKeys = { code: "server/too-many-lease-keys" } as const;

/**
 * A list is read in steps, between which other work runs. The last one that took several is kept for this long after
 * its last use, for a client that asks in a loop.
 */
const cacheMs = 1000;

type SharedList = { readonly list: LeaseKeyList; referenceCount: number };
type Dependencies = Readonly<{ state: Pick<MemberState, "mvcc">; responses: ResponseDependencies }>;

/** Lists the keys of leases at the leader. Requests for the same lease share one list. */
export class LeaseKeyLists {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #lists = new Map<LeaseId, SharedList>();
  #cached: Readonly<{ shared: SharedList; timer: Timer }> | undefined;

  constructor(dependencies: Dependencies, ports: { clock: Clock }) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
  }

  /**
   * @param account the client to which the work is charged.
   * @param done gets the encoded keys, as they are when it is called.
   */
  read(lease: LeaseId, account: WorkAccount, done: (keys: Outcome<Uint8Array[]>) => void): void {
    runPaced(this.#dependencies.responses.pacer, account, this.#read(lease), done);
  }

  committed(committed: Committed): void {
    if (this.#lists.size === 0) return;
    for (const { list } of this.#lists.values()) list.committed(committed);
  }

  stop(): void {
    this.#dropCached();
  }

  *#read(lease: LeaseId): Steps<Outcome<Uint8Array[]>> {
    const { memory } = this.#dependencies.responses;
    const shared = this.#lists.get(lease) ?? {
      list: new LeaseKeyList(this.#dependencies.state.mvcc, lease),
      referenceCount: 0,
    };
    const { list } = shared;
    this.#lists.set(lease, shared);
    shared.referenceCount++;
    try {
      // `isLong`: the list has taken more than one step, now or for an earlier request, so it is worth caching.
      for (let isLong = shared === this.#cached?.shared; ; isLong = true) {
        const isComplete = list.step(memory.bounds.chunkBytes);
        if (list.bytes > memory.bounds.leaseKeysBytes) return { fault: tooManyKeys };
        if (isComplete && isLong && !memory.isUnderPressure) this.#cache(shared);
        if (isComplete) return { result: list.encoded };
        yield;
      }
    } finally {
      this.#release(shared);
    }
  }

  #cache(shared: SharedList): void {
    shared.referenceCount++;
    this.#dropCached();
    this.#cached = { shared, timer: this.#clock.after(cacheMs, () => this.#dropCached()) };
  }

  #dropCached(): void {
    if (this.#cached === undefined) return;
    this.#cached.timer.cancel();
    this.#release(this.#cached.shared);
    this.#cached = undefined;
  }

  #release(shared: SharedList): void {
    if (--shared.referenceCount === 0) this.#lists.delete(shared.list.lease);
  }
}
