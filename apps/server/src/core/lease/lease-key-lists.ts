import type { Clock, LeaseId, Steps, Timer } from "@quorate/common";
import type { Committed } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import type { ResponseParts } from "../respond/responses.js";
import { type Outcome, runPaced } from "../respond/stepped-work.js";
import type { Account } from "../schedule/scheduler.js";
import { LeaseKeyList } from "./lease-key-list.js";

export const tooManyKeys = { code: "server/too-many-lease-keys" } as const;

/** The last list that took several steps is kept for so long after its last use, for a client that asks in a loop. */
const keptMs = 1000;

type Shared = { readonly list: LeaseKeyList; users: number };
type Parts = Readonly<{ state: Pick<MemberState, "mvcc">; responses: ResponseParts }>;

/** Lists the keys of leases at the leader. Requests for the same lease share one list. */
export class LeaseKeyLists {
  readonly #parts: Parts;
  readonly #clock: Clock;
  readonly #lists = new Map<LeaseId, Shared>();
  #kept: Readonly<{ shared: Shared; timer: Timer }> | undefined;

  constructor(parts: Parts, ports: { clock: Clock }) {
    this.#parts = parts;
    this.#clock = ports.clock;
  }

  /** `done` gets the encoded keys, as they are at the time of that call. */
  read(lease: LeaseId, account: Account, done: (keys: Outcome<Uint8Array[]>) => void): void {
    runPaced(this.#parts.responses.pacer, account, this.#read(lease), done);
  }

  committed(committed: Committed): void {
    if (this.#lists.size === 0) return;
    for (const { list } of this.#lists.values()) list.committed(committed);
  }

  stop(): void {
    this.#dropKept();
  }

  *#read(lease: LeaseId): Steps<Outcome<Uint8Array[]>> {
    const { memory } = this.#parts.responses;
    const shared = this.#lists.get(lease) ?? { list: new LeaseKeyList(this.#parts.state.mvcc, lease), users: 0 };
    const { list } = shared;
    this.#lists.set(lease, shared);
    shared.users++;
    try {
      for (let isLong = shared === this.#kept?.shared; ; isLong = true) {
        const isComplete = list.step(memory.bounds.pieceBytes);
        if (list.bytes > memory.bounds.leaseKeysBytes) return { fault: tooManyKeys };
        if (isComplete && isLong && !memory.isUnderPressure) this.#keep(shared);
        if (isComplete) return { result: list.encoded };
        yield;
      }
    } finally {
      this.#release(shared);
    }
  }

  #keep(shared: Shared): void {
    shared.users++;
    this.#dropKept();
    this.#kept = { shared, timer: this.#clock.after(keptMs, () => this.#dropKept()) };
  }

  #dropKept(): void {
    if (this.#kept === undefined) return;
    this.#kept.timer.cancel();
    this.#release(this.#kept.shared);
    this.#kept = undefined;
  }

  #release(shared: Shared): void {
    if (--shared.users === 0) this.#lists.delete(shared.list.lease);
  }
}
