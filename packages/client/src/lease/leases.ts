import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "@quorate/proto";
import { callOptionsOf, type CallOptions, type StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { type Header, headerOf } from "../kv/header.js";
import { rpcs, streamPaths } from "../rpc.js";
import { readStream } from "../server-stream.js";
import { detached, traced } from "../tracing.js";
import { HeldLease } from "./held-lease.js";
import { KeepAliveHub, type LeaseListener } from "./keep-alive-hub.js";
import type { OwnNames } from "../option-names.js";

const grantNames = { id: "any" } satisfies OwnNames<GrantOptions>;

const renewalNames = { onLost: "function", onRenewed: "function" } as const;

const holdNames = { ...grantNames, ...renewalNames, ttlSeconds: "any" } satisfies OwnNames<HoldOptions>;

/** A lease as it was granted. */
export type GrantedLease = { readonly header: Header; readonly id: bigint; readonly ttlSeconds: number };

/** The current state of a lease. */
export type LeaseState = {
  readonly header: Header;
  readonly id: bigint;
  /** Whole seconds left. `undefined`: there is no such lease. */
  readonly remainingSeconds: number | undefined;
  readonly grantedSeconds: number;
  /** Keys attached to it, if they were asked for. */
  readonly keys: readonly Uint8Array[];
};

/** The options of a grant. */
export type GrantOptions = CallOptions & {
  /** The ID of the lease. Default: a random one. */
  readonly id?: bigint | undefined;
};

/** The options of a lease that is kept alive. */
export type HoldOptions = GrantOptions & {
  readonly ttlSeconds: number;
  /** Called once if the lease is lost; not when it is released. */
  readonly onLost?: ((error: ClientError) => void) | undefined;
  /** Called after each renewal that a member has confirmed. */
  readonly onRenewed?: ((renewal: { readonly header: Header; readonly ttlSeconds: number }) => void) | undefined;
};

/** Clamps a huge TTL to a value that members reject as too large, so that it does not overflow into a short one. */
function wholeSeconds(ttlSeconds: number): bigint {
  if (typeof ttlSeconds !== "number" || Number.isNaN(ttlSeconds)) {
    const found = typeof ttlSeconds === "number" ? "NaN" : `of type ${typeof ttlSeconds}`;
    throw new ClientError({
      code: "client/bad-option",
      message: `ttlSeconds has to be a number of seconds, not ${found}`,
    });
  }
  const { MAX_SAFE_INTEGER: max } = Number;
  return BigInt(Math.ceil(Math.min(max, Math.max(-max, ttlSeconds))));
}

/** Pauses before the attempts to revoke a failed grant, which may reach the cluster after the first of them. */
const undoPausesMs = [0, 1_000, 5_000];

/**
 * How often a new lease is renewed again because the last request was slow. Then it is returned with the time that it
 * has left.
 */
const refreshesMax = 3;

/** Does not use the injected `random`, because clients with the same seed would choose the same IDs. */
function newLeaseId(): bigint {
  const [bits = 0n] = crypto.getRandomValues(new BigUint64Array(1));
  return (bits >> 2n) | (1n << 62n);
}

function tooSlowError(id: bigint, cause?: unknown): ClientError {
  const message = `lease ${id.toString(16)} is lost: the response took longer than its TTL`;
  return new ClientError({ code: "client/lease-lost", message, mayHaveRun: true, cause });
}

/** Grants, renews and revokes leases. */
export class Leases {
  readonly #caller: Caller;
  /** Renews all held leases on one stream. */
  readonly #hub: KeepAliveHub;
  /** The keys that locks and elections use, each with its queue of calls. All held leases share this map. */
  readonly #ownerKeys = new Map<string, Set<unknown>>();

  constructor(caller: Caller, options: StreamOptions = {}) {
    this.#caller = caller;
    this.#hub = new KeepAliveHub(caller, options);
  }

  /** A lease that nobody renews. Members raise a TTL that is too short for them. @throws ClientError */
  async grant(ttlSeconds: number, options: GrantOptions = {}): Promise<GrantedLease> {
    checkCallOptions(options, grantNames);
    // The ID is chosen here, so that the lease can be revoked even if the response never arrives.
    const request = { TTL: wholeSeconds(ttlSeconds), ID: options.id || newLeaseId() };
    const onUncertain = () => {
      // This attempt may have granted the lease. Unless the caller chose the ID, it is revoked, and the retry uses a
      // new one.
      if (request.ID === options.id) return;
      void detached(() => this.#revokeUncertainGrant(request.ID, options));
      request.ID = newLeaseId();
    };
    const response = await this.#caller.call(rpcs.leaseGrant, request, { ...callOptionsOf(options), onUncertain });
    return { header: headerOf(response), id: response.ID, ttlSeconds: Number(response.TTL) };
  }

  /** A lease that is renewed until it is released. @throws ClientError */
  hold(options: HoldOptions): Promise<HeldLease> {
    return traced(this.#caller.ports.tracer, "client.hold", async () => {
      checkCallOptions(options, holdNames);
      const startMs = this.#caller.ports.clock.nowMs();
      const granted = await this.grant(options.ttlSeconds, { ...callOptionsOf(options), id: options.id });
      try {
        const lease = { ...granted, isIdKnown: granted.id === options.id };
        return this.#startRenewing(lease, await this.#renewIfSlow(granted, startMs, options), options);
      } catch (error) {
        if (granted.id !== options.id) void detached(() => this.#revokeUncertainGrant(granted.id, options));
        if (!(error instanceof ClientError)) throw error;
        if (error.code === "etcd/lease-not-found") throw tooSlowError(granted.id, error);
        throw new ClientError({ ...error, message: error.message, cause: error.cause, mayHaveRun: true });
      }
    });
  }

  /** Renews a lease that is there already, from now on. @throws ClientError "etcd/lease-not-found" */
  async keepAlive(
    id: bigint,
    options: CallOptions & Pick<HoldOptions, "onLost" | "onRenewed"> = {},
  ): Promise<HeldLease> {
    checkCallOptions(options, renewalNames);
    const startMs = this.#caller.ports.clock.nowMs();
    const lease = { id, ttlSeconds: await this.keepAliveOnce(id, callOptionsOf(options)), isIdKnown: true };
    return this.#startRenewing(lease, await this.#renewIfSlow(lease, startMs, options), options);
  }

  /** Renews a lease once. @returns its TTL in seconds. @throws ClientError "etcd/lease-not-found" */
  async keepAliveOnce(id: bigint, options: CallOptions = {}): Promise<number> {
    checkCallOptions(options);
    const message = LeaseKeepAliveRequest.encode({ ID: id });
    const request = { path: streamPaths.leaseKeepAlive, message, kind: "once" } as const;
    const timeoutMs = options.timeoutMs ?? this.#caller.timeoutMs;
    for await (const bytes of readStream(this.#caller, request, { ...options, timeoutMs })) {
      const response = LeaseKeepAliveResponse.decode(bytes);
      if (response.TTL > 0n) return Number(response.TTL);
      const text = "etcdserver: requested lease not found";
      throw new ClientError({ code: "etcd/lease-not-found", message: text, status: 5, method: request.path });
    }
    throw new ClientError({ code: "client/bad-answer", message: "the renewal was not answered", method: request.path });
  }

  /** Ends a lease and deletes its keys. @throws ClientError "etcd/lease-not-found" */
  async revoke(id: bigint, options: CallOptions = {}): Promise<Header> {
    return headerOf(await this.#caller.call(rpcs.leaseRevoke, { ID: id }, options));
  }

  /** The state of a lease. A missing lease is not an error. @throws ClientError */
  async state(id: bigint, options: CallOptions & { readonly keys?: boolean } = {}): Promise<LeaseState> {
    checkCallOptions(options, { keys: "boolean" });
    const request = { ID: id, keys: options.keys ?? false };
    const response = await this.#caller.call(rpcs.leaseTimeToLive, request, callOptionsOf(options));
    return {
      header: headerOf(response),
      id: response.ID,
      remainingSeconds: response.TTL < 0n ? undefined : Number(response.TTL),
      grantedSeconds: Number(response.grantedTTL),
      keys: response.keys.map((key) => new Uint8Array(key)),
    };
  }

  /** Ids of all leases the asked member knows. @throws ClientError */
  async list(options: CallOptions = {}): Promise<bigint[]> {
    const response = await this.#caller.call(rpcs.leaseLeases, {}, options);
    return response.leases.map((lease) => lease.ID);
  }

  /** @internal */
  close(error: ClientError): void {
    this.#hub.close(error);
  }

  /**
   * A lease is known to live only for one TTL after its request was sent, so a slow request is followed by a renewal.
   * @returns when the last confirmed request was sent.
   */
  async #renewIfSlow(
    lease: { id: bigint; ttlSeconds: number },
    startMs: number,
    options: CallOptions,
  ): Promise<number> {
    const { clock } = this.#caller.ports;
    const ttlMs = lease.ttlSeconds * 1_000;
    const deadlineMs = startMs + (options.timeoutMs ?? this.#caller.timeoutMs);
    let sentMs = startMs;
    for (let count = 0; count < refreshesMax && clock.nowMs() - sentMs > ttlMs / 3; count += 1) {
      sentMs = clock.nowMs();
      await this.keepAliveOnce(lease.id, { ...callOptionsOf(options), timeoutMs: deadlineMs - sentMs });
    }
    if (clock.nowMs() - sentMs >= ttlMs) throw tooSlowError(lease.id);
    return sentMs;
  }

  #startRenewing(
    lease: { id: bigint; ttlSeconds: number; isIdKnown: boolean },
    sentMs: number,
    options: Pick<HoldOptions, "onLost" | "onRenewed">,
  ): HeldLease {
    this.#caller.checkActive(undefined);
    const listener: LeaseListener = {
      lost: (error, isReleased) => held.lose(error, isReleased),
      revoked: () => held.abandon(),
      renewed: (header, ttlSeconds) => options.onRenewed?.({ header, ttlSeconds }),
    };
    const held = new HeldLease(
      lease,
      {
        stopRenewing: () => this.#hub.remove(lease.id, listener),
        revoke: (call) => this.#revokeReleased(lease.id, call),
        ownerKeys: this.#ownerKeys,
        renewals: () => this.#hub.renewals(lease.id),
      },
      options.onLost,
    );
    const ttlMs = lease.ttlSeconds * 1_000;
    this.#hub.add(lease.id, { ttlMs, aliveUntilMs: sentMs + ttlMs }, listener);
    return held;
  }

  async #revokeUncertainGrant(id: bigint, { metadata }: CallOptions): Promise<void> {
    for (const pauseMs of undoPausesMs) {
      await this.#caller.pause(pauseMs);
      try {
        await this.revoke(id, { metadata });
        return;
      } catch {
        // If all attempts fail, the lease expires: it has no keys, and nobody renews it.
      }
    }
  }

  /** Revokes with retries. That is safe, since a lease that is already gone counts as success. */
  async #revokeReleased(id: bigint, options: CallOptions | undefined): Promise<void> {
    const others = this.#hub.revoking(id);
    try {
      await this.revoke(id, { retryWrites: "always", ...options });
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/lease-not-found") throw error;
    }
    // The ID may be granted again, so a `release` by the lease's other holders must not revoke it.
    for (const other of others) other.revoked();
  }
}
