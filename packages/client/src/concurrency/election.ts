import type { CallOptions } from "../call-options.js";
import { abortedError, ClientError } from "../client-error.js";
import { type Bytes, toBytes } from "../codec.js";
import type { Entry } from "../kv/entry.js";
import { commitTxn } from "../kv/txn.js";
import { checkHeld, type HeldLease } from "../lease/held-lease.js";
import { prefix } from "../span.js";
import { type LinePorts, type Place, WaitingLine } from "./queue.js";
import { Tenure } from "./tenure.js";

/** One place in an election that was won. Disposing of it resigns. */
export type Leadership = AsyncDisposable & {
  /**
   * Aborted when the lead is lost: with its lease, or because somebody has deleted its key. Who never asks for it gets an unhandled
   * rejection instead, unless the lease's own `signal` or `onLost` is used.
   */
  readonly signal: AbortSignal;
  /** Of the leader's key: grows from leader to leader. */
  readonly revision: bigint;
  /** Says something new to those who observe. @throws ClientError "client/not-leader" */
  proclaim(value: Bytes, options?: CallOptions): Promise<void>;
  /** Lets the next one lead. @throws ClientError */
  resign(): Promise<void>;
};

/** An election by name: of all who campaign, one leads at a time. */
export class Election {
  readonly #ports: LinePorts;
  readonly #line: WaitingLine;

  constructor(ports: LinePorts, name: Bytes) {
    this.#ports = ports;
    this.#line = new WaitingLine(ports, name);
  }

  /** Waits until this lease leads. @throws ClientError "client/aborted", "client/lease-lost", "client/lock-lost" */
  async campaign(lease: HeldLease, value: Bytes, options: Pick<CallOptions, "signal"> = {}): Promise<Leadership> {
    checkHeld(lease);
    const signal = AbortSignal.any([lease.quietSignal, ...(options.signal === undefined ? [] : [options.signal])]);
    let place: Place | undefined;
    let since: bigint;
    try {
      place = await this.#line.enter(lease.id, toBytes(value), signal);
      if (!isEqual(place.value, toBytes(value))) await this.#proclaim(place, lease, value, { signal });
      since = await this.#line.waitForTurn(place, signal);
    } catch (error) {
      // What is left behind goes with its lease in any case.
      if (place !== undefined) await this.#line.leave(place).catch(() => {});
      if (lease.isLost) throw lease.quietSignal.reason;
      throw signal.aborted ? abortedError(signal, {}, false) : error;
    }
    return this.#leadership({ ...place, since }, lease);
  }

  /** Who leads and what it says; `undefined` while nobody does. @throws ClientError */
  async leader(options: CallOptions = {}): Promise<Entry<string, Uint8Array> | undefined> {
    const sort = { by: "create", order: "ascend" } as const;
    return (await this.#line.space.read(prefix(""), { ...options, sort, limit: 1 })).entries[0];
  }

  /** The leader, and again whenever that or its value changes. What changes faster than it is read is left out. */
  async *observe(options: CallOptions = {}): AsyncGenerator<Entry<string, Uint8Array>, void, undefined> {
    let shown = 0n;
    for (;;) {
      const sort = { by: "create", order: "ascend" } as const;
      const now = await this.#line.space.read(prefix(""), { ...options, sort, limit: 1 });
      const [leader] = now.entries;
      if (leader !== undefined && leader.modRevision !== shown) {
        shown = leader.modRevision;
        yield leader;
      }
      await this.#waitForChange(now.header.revision + 1n, options.signal);
      if (options.signal?.aborted === true) throw abortedError(options.signal, {}, false);
    }
  }

  async #waitForChange(startRevision: bigint, signal: AbortSignal | undefined): Promise<void> {
    const watch = this.#line.space.watch(prefix(""), { startRevision, signal });
    try {
      for await (const _change of watch.batches()) return;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
    } finally {
      watch.cancel();
    }
  }

  #leadership(place: Place & { readonly since: bigint }, lease: HeldLease): Leadership {
    const tenure = new Tenure(this.#line, place, { lease, belongsTo: "caller" });
    const resign = (): Promise<void> => {
      tenure.end();
      return this.#line.leave(place);
    };
    return {
      get signal() {
        return tenure.signal;
      },
      revision: place.createRevision,
      proclaim: (value, options) => this.#proclaim(place, lease, value, options),
      resign,
      [Symbol.asyncDispose]: resign,
    };
  }

  async #proclaim(place: Place, lease: HeldLease, value: Bytes, options: CallOptions = {}): Promise<void> {
    const { op, compare } = this.#line.space;
    const answer = await commitTxn(
      this.#ports.caller,
      {
        if: [compare.createRevision(place.key, "=", place.createRevision)],
        success: [op.put(place.key, toBytes(value), { lease: lease.id })],
      },
      options,
    );
    if (answer.succeeded) return;
    throw new ClientError({
      code: "client/not-leader",
      message: "this lease is no longer a candidate in the election",
    });
  }
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}
