import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, ProtoError } from "@quorate/proto";
import type { StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { notify } from "../emitter.js";
import { type Header, headerOf } from "../kv/header.js";
import { PersistentStream } from "../persistent-stream.js";
import { streamPaths } from "../rpc.js";
import { StatusCode } from "../status-code.js";

/** A lease that is kept alive. All times are on the client's clock. */
type RenewedLease = {
  readonly id: bigint;
  ttlMs: number;
  /** The lease certainly exists until this time: one TTL after its last confirmed renewal was sent. */
  aliveUntilMs: number;
  /** Fires for the next renewal, or when `aliveUntilMs` has passed. */
  timer: { cancel(): void } | undefined;
  /** A timeout for the response to a renewal. When it fires, the stream is replaced. */
  silence: { cancel(): void } | undefined;
  /** One for each `HeldLease` with this ID. */
  readonly listeners: Set<LeaseListener>;
  /** Aborted when the client stops renewing the lease. */
  readonly ended: AbortController;
};

/** Receives the events of a lease. */
export type LeaseListener = {
  /** Called once, when it is gone or may be. `isReleased`: another holder in this client is revoking it. */
  readonly lost: (error: ClientError, isReleased: boolean) => void;
  /** The revocation by another holder has succeeded. */
  readonly revoked: () => void;
  readonly renewed: (header: Header, ttlSeconds: number) => void;
};

/** Renewals per lifetime of a lease. */
const renewalsPerTtl = 3;
/** A stream gets at least this long to respond before it is replaced. */
const responseTimeoutMsMin = 1_000;

/**
 * Renews all leases of a client on one stream. A lease counts as lost when a TTL passes without a confirmed renewal.
 */
export class KeepAliveHub {
  readonly #caller: Caller;
  readonly #stream: PersistentStream;
  readonly #leases = new Map<bigint, RenewedLease>();
  /**
   * For each lease, when the renewals without a response were sent, oldest first. Entries outlive
   * their lease, so that a late response does not confirm a renewal of its next holder.
   */
  readonly #pendingRenewals = new Map<bigint, number[]>();

  constructor(caller: Caller, options: StreamOptions) {
    this.#caller = caller;
    this.#stream = new PersistentStream(caller, streamPaths.leaseKeepAlive, options, {
      onOpen: () => this.#renewAll(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#onBroken(error, isFinal),
    });
  }

  /** @param times `aliveUntilMs`: the lease is known to live until here. */
  add(id: bigint, times: { ttlMs: number; aliveUntilMs: number }, listener: LeaseListener): void {
    this.#stream.link(listener);
    const known = this.#leases.get(id);
    if (known !== undefined) {
      known.listeners.add(listener);
      known.aliveUntilMs = Math.max(known.aliveUntilMs, times.aliveUntilMs);
      return;
    }
    const lease: RenewedLease = {
      id,
      ...times,
      timer: undefined,
      silence: undefined,
      listeners: new Set([listener]),
      ended: new AbortController(),
    };
    this.#leases.set(id, lease);
    if (this.#stream.isOpen) this.#renew(lease);
    else {
      this.#schedule(lease);
      this.#stream.start();
    }
  }

  /** Renewals end with the last listener. */
  remove(id: bigint, listener: LeaseListener): void {
    this.#stream.unlink(listener);
    const lease = this.#leases.get(id);
    if (lease?.listeners.delete(listener) !== true || lease.listeners.size > 0) return;
    lease.timer?.cancel();
    lease.silence?.cancel();
    this.#leases.delete(id);
    lease.ended.abort();
    if (this.#leases.size > 0) return;
    this.#stream.stop();
    this.#pendingRenewals.clear();
  }

  /** Aborted when this client stops renewing the lease. Undefined if it has already. */
  renewals(id: bigint): AbortSignal | undefined {
    return this.#leases.get(id)?.ended.signal;
  }

  /** One holder is about to revoke the lease, so the others lose it. @returns those others. */
  revoking(id: bigint): readonly LeaseListener[] {
    const lease = this.#leases.get(id);
    const others = [...(lease?.listeners ?? [])];
    if (lease !== undefined) this.#lose(lease, expiredError(lease), true);
    return others;
  }

  close(error: ClientError): void {
    for (const lease of [...this.#leases.values()]) this.#lose(lease, error);
  }

  #renewAll(): void {
    for (const lease of this.#leases.values()) this.#renew(lease);
  }

  #renew(lease: RenewedLease): void {
    const { clock, endpoints } = this.#caller.ports;
    this.#pendingRenewals.set(lease.id, [...(this.#pendingRenewals.get(lease.id) ?? []), clock.nowMs()]);
    // Two thirds of the TTL are left. A quarter for each endpoint leaves time to try two others.
    const responseTimeoutMs = Math.max(responseTimeoutMsMin, lease.ttlMs / (endpoints.size > 1 ? 4 : renewalsPerTtl));
    lease.silence ??= clock.after(responseTimeoutMs, () => this.#stream.restart(silence()));
    this.#stream.send(LeaseKeepAliveRequest.encode({ ID: lease.id }));
    this.#schedule(lease);
  }

  #schedule(lease: RenewedLease): void {
    const { clock } = this.#caller.ports;
    lease.timer?.cancel();
    const remainingMs = lease.aliveUntilMs - clock.nowMs();
    lease.timer = clock.after(Math.max(0, Math.min(remainingMs, lease.ttlMs / renewalsPerTtl)), () =>
      this.#tick(lease),
    );
  }

  #tick(lease: RenewedLease): void {
    const nowMs = this.#caller.ports.clock.nowMs();
    if (nowMs >= lease.aliveUntilMs) {
      this.#lose(lease, notRenewedError(lease));
      return;
    }
    if (this.#stream.isOpen) this.#renew(lease);
    else this.#schedule(lease);
  }

  #receive(message: Uint8Array): void {
    let response: LeaseKeepAliveResponse;
    try {
      response = LeaseKeepAliveResponse.decode(message);
    } catch (error) {
      if (!(error instanceof ProtoError)) throw error;
      this.#stream.restart(badResponse(error));
      return;
    }
    this.#stream.markHealthy();
    const lease = this.#leases.get(response.ID);
    const pendingRenewals = this.#pendingRenewals.get(response.ID);
    const sentMs = pendingRenewals?.shift();
    if (pendingRenewals?.length === 0) this.#pendingRenewals.delete(response.ID);
    if (lease === undefined || sentMs === undefined) return;
    if (response.TTL <= 0n) {
      this.#lose(lease, expiredError(lease));
      return;
    }
    lease.ttlMs = Number(response.TTL) * 1_000;
    lease.aliveUntilMs = Math.max(lease.aliveUntilMs, sentMs + lease.ttlMs);
    lease.silence?.cancel();
    lease.silence = undefined;
    for (const listener of lease.listeners) notify(() => listener.renewed(headerOf(response), Number(response.TTL)));
  }

  #onBroken(error: ClientError, isFinal: boolean): void {
    this.#pendingRenewals.clear();
    for (const lease of [...this.#leases.values()]) {
      lease.silence?.cancel();
      lease.silence = undefined;
      if (isFinal) this.#lose(lease, rejectedError(lease, error));
    }
  }

  #lose(lease: RenewedLease, error: ClientError, isReleased = false): void {
    if (!isReleased && error.code !== "client/closed")
      this.#caller.ports.reporter.log("warn", "lost a lease", { lease: lease.id.toString(16), reason: error.message });
    for (const listener of lease.listeners) {
      this.remove(lease.id, listener);
      notify(() => listener.lost(error, isReleased));
    }
  }
}

function lostError(lease: RenewedLease, why: string, cause?: unknown): ClientError {
  return new ClientError({
    code: "client/lease-lost",
    message: `lease ${lease.id.toString(16)} is lost: ${why}`,
    method: streamPaths.leaseKeepAlive,
    cause,
  });
}

const expiredError = (lease: RenewedLease) => lostError(lease, "it has expired or was revoked");
const notRenewedError = (lease: RenewedLease) => lostError(lease, "no member confirmed a renewal in time");
const rejectedError = (lease: RenewedLease, error: ClientError) =>
  lostError(lease, `renewals are refused: ${error.message}`, error);

function silence(): ClientError {
  const message = "a renewal was not answered";
  const method = streamPaths.leaseKeepAlive;
  return new ClientError({ code: "etcd/unavailable", message, status: StatusCode.Unavailable, method });
}

function badResponse(cause: unknown): ClientError {
  const message = "a response is not a LeaseKeepAliveResponse";
  return new ClientError({ code: "client/bad-answer", message, method: streamPaths.leaseKeepAlive, cause });
}
