import type { CallOptions } from "../call-options.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { type Bytes, latin1Of, toBytes } from "../codec.js";
import { follow, interruptible } from "../interrupt.js";
import type { Entry } from "../kv/entry.js";
import { commitTxn } from "../kv/txn.js";
import { checkHeld, type HeldLease } from "../lease/held-lease.js";
import { prefix } from "../span.js";
import { traced } from "../tracing.js";
import { acquire } from "./acquire.js";
import { keepCampaigning } from "./candidacy.js";
import type { Leadership, LeadOptions } from "./leadership.js";
import { type WaitQueuePorts, type QueueKey, WaitQueue } from "./wait-queue.js";

/** An election by name: of all who campaign, one leads at a time. */
export class Election {
  readonly #ports: WaitQueuePorts;
  readonly #waitQueue: WaitQueue;

  constructor(ports: WaitQueuePorts, name: Bytes) {
    this.#ports = ports;
    this.#waitQueue = new WaitQueue(ports, name);
  }

  /**
   * Waits until this call leads. Calls that share a lease become candidates one after the other.
   * @throws ClientError "client/aborted", "client/deadline", "client/lease-lost", "client/lock-lost". A request can end the wait
   * before `timeoutMs`: with "etcd/deadline-exceeded" or "etcd/timeout" if the member times out, as it does without a quorum,
   * and with "client/unreachable" if no member responds within the client's timeout.
   */
  async campaign(
    lease: HeldLease,
    value: Bytes,
    options: Pick<CallOptions, "signal" | "timeoutMs"> = {},
  ): Promise<Leadership> {
    checkCallOptions(options);
    checkHeld(lease);
    const proposal = new Uint8Array(toBytes(value));
    const { tracer } = this.#ports.caller.ports;
    const { queueKey, ownership, release } = await traced(tracer, "client.campaign", () =>
      acquire(this.#ports, {
        waitQueue: this.#waitQueue,
        lease,
        signal: options.signal,
        timeoutMs: options.timeoutMs,
        timeoutMessage: "the election was not won in time",
        enter: async (acquisition, signal) => {
          const entered = await acquisition.enter(proposal, signal);
          if (!isEqual(entered.value, proposal)) await this.#proclaim(entered, lease, proposal, { signal });
          return entered;
        },
      }),
    );
    const resign = () => traced(tracer, "client.resign", release);
    return {
      get signal() {
        return ownership.signal;
      },
      ...this.#waitQueue.fenceOf(queueKey),
      proclaim: (next, call) => traced(tracer, "client.proclaim", () => this.#proclaim(queueKey, lease, next, call)),
      resign,
      [Symbol.asyncDispose]: resign,
    };
  }

  /**
   * Campaigns on a lease of its own, and calls `work` each time that it is elected. `work` must end when the `signal` of
   * its leadership aborts, which it does after a loss and with `options.signal`. After a loss or an outage, the call
   * campaigns again. If `work` ends while it leads, the call resigns and passes on its result or error.
   * @throws ClientError "client/aborted", "client/closed", or a refusal that would recur, such as "etcd/permission-denied".
   */
  lead<T>(value: Bytes, work: (leadership: Leadership) => T | Promise<T>, options: LeadOptions = {}): Promise<T> {
    return keepCampaigning(this.#ports, { election: this, value, work, options });
  }

  /** The leader's key and value, or undefined if there is no leader. @throws ClientError */
  async leader(options: CallOptions = {}): Promise<Entry<string, Uint8Array> | undefined> {
    checkCallOptions(options);
    const sort = { by: "create", order: "ascend" } as const;
    return (await this.#waitQueue.keyspace.read(prefix(""), { ...options, sort, limit: 1 })).entries[0];
  }

  /** Yields the leader, and again whenever the leader or its value changes. A slow consumer may miss changes. */
  observe(options: CallOptions = {}): AsyncGenerator<Entry<string, Uint8Array>, void, undefined> {
    /** Aborted when the consumer leaves its loop, which ends the wait for the next change. */
    const returned = new AbortController();
    return interruptible(this.#observe(options, returned.signal), () => returned.abort());
  }

  async *#observe(
    given: CallOptions,
    returned: AbortSignal,
  ): AsyncGenerator<Entry<string, Uint8Array>, void, undefined> {
    checkCallOptions(given);
    // `follow` mirrors the signal in a native one, because `AbortSignal.any` does not work with a polyfill.
    const followed = follow(given.signal);
    const signal = AbortSignal.any([followed.signal, returned]);
    const options = { ...given, signal, hasLeader: given.hasLeader ?? true };
    const sort = { by: "create", order: "ascend" } as const;
    const read = async (ended: AbortSignal) => {
      const now = await this.#waitQueue.keyspace.read(prefix(""), { ...options, signal: ended, sort, limit: 1 });
      const [leader] = now.entries;
      // The revision alone does not identify a state, because a restored cluster uses it again.
      const state = leader && `${leader.key} ${leader.modRevision} ${latin1Of(leader.value)}`;
      return { leader, state, revision: now.header.revision };
    };
    try {
      for (let lastState: string | undefined; ;) {
        const { leader, state, revision } = await read(signal);
        if (leader !== undefined && state !== lastState) yield leader;
        lastState = state;
        const watchOptions = { ...options, timeoutMs: undefined, startRevision: revision + 1n };
        await this.#waitQueue.waitForEvent(prefix(""), watchOptions, async (ended) => {
          const now = await read(ended);
          return now.state === state ? now.revision : undefined;
        });
      }
    } catch (error) {
      if (!returned.aborted) throw error;
    } finally {
      followed.stop();
    }
  }

  async #proclaim(queueKey: QueueKey, lease: HeldLease, value: Bytes, options: CallOptions = {}): Promise<void> {
    const { op, compare } = this.#waitQueue.keyspace;
    const response = await commitTxn(
      this.#ports.caller,
      {
        if: [compare.createRevision(queueKey.key, "=", queueKey.createRevision)],
        success: [op.put(queueKey.key, toBytes(value), { lease: lease.ownId })],
      },
      options,
    );
    if (response.succeeded) return;
    throw new ClientError({
      code: "client/not-leader",
      message: "this lease is no longer a candidate in the election",
    });
  }
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}
