import { ClientError, type PersistentStream, type PersistentStreamHooks } from "@quorate/client";
import type { Clock, Timer } from "@quorate/common";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "@quorate/proto";
import { Code, type Status } from "@quorate/transport";
import { tryDecode } from "../members/decode.js";

/** If a member has not responded for this long, the stream is reopened at another one. */
const responseTimeoutMs = 2_000;
/**
 * How long renewals wait for a working member before they fail. Leases are short, so their owners must learn of it
 * soon.
 */
const reconnectTimeoutMs = 5_000;

/** A client that renews leases. */
export interface RenewingClient {
  /** Delivers the member's response unchanged. */
  respond(message: Uint8Array): void;
  fail(status: Status): void;
}

/** The clients that wait for the renewal in flight, and those whose requests arrived after it was sent. */
type LeaseWaiters = { inFlight: readonly RenewingClient[]; queued: RenewingClient[] };

type Stream = Pick<PersistentStream, "isOpen" | "start" | "send" | "stop" | "markHealthy" | "restart">;

/**
 * Renews the leases of all clients with the same credentials, on one stream to a member. Each lease has one renewal in
 * flight at a time, and all requests that arrive meanwhile share the next. A client never gets the response to a
 * renewal that was sent before its request, since its lease would then end earlier than it believes.
 */
export class SharedRenewals {
  readonly #clock: Clock;
  readonly #stream: Stream;
  readonly #leases = new Map<bigint, LeaseWaiters>();
  #brokenSinceMs: number | undefined;
  #timer: Timer | undefined;

  /** @param ports `open` creates the stream to a member, which reports its events to `hooks`. */
  constructor(ports: { clock: Clock; open: (hooks: PersistentStreamHooks) => Stream }) {
    this.#clock = ports.clock;
    this.#stream = ports.open({
      onOpen: () => this.#resendAll(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#onBroken(error, isFinal),
    });
  }

  renew(id: bigint, client: RenewingClient): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) {
      lease.queued.push(client);
      return;
    }
    this.#leases.set(id, { inFlight: [client], queued: [] });
    if (this.#stream.isOpen) this.#sendRenewal(id);
    else this.#stream.start();
  }

  close(): void {
    this.#timer?.cancel();
    this.#stream.stop();
    this.#leases.clear();
  }

  #sendRenewal(ID: bigint): void {
    this.#stream.send(LeaseKeepAliveRequest.encode({ ID }));
    this.#timer ??= this.#clock.after(responseTimeoutMs, () => this.#onResponseTimeout());
  }

  #resendAll(): void {
    for (const id of this.#leases.keys()) this.#sendRenewal(id);
  }

  #receive(message: Uint8Array): void {
    const id = tryDecode(LeaseKeepAliveResponse, message)?.ID;
    const lease = id === undefined ? undefined : this.#leases.get(id);
    if (id === undefined || lease === undefined) return;
    this.#stream.markHealthy();
    this.#brokenSinceMs = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
    const { inFlight, queued } = lease;
    this.#leases.delete(id);
    if (queued.length > 0) {
      this.#leases.set(id, { inFlight: queued, queued: [] });
      this.#sendRenewal(id);
    } else if (this.#leases.size > 0)
      this.#timer = this.#clock.after(responseTimeoutMs, () => this.#onResponseTimeout());
    for (const client of inFlight) client.respond(message);
  }

  #onResponseTimeout(): void {
    this.#timer = undefined;
    if (this.#leases.size > 0) this.#stream.restart(responseTimeoutError());
  }

  /** @param isFinal the stream will not reconnect by itself. */
  #onBroken(error: ClientError, isFinal: boolean): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const nowMs = this.#clock.monotonicMs();
    this.#brokenSinceMs ??= nowMs;
    if (!isFinal && error.code !== "etcd/no-leader" && nowMs - this.#brokenSinceMs < reconnectTimeoutMs) return;
    const waiting = new Set([...this.#leases.values()].flatMap(({ inFlight, queued }) => [...inFlight, ...queued]));
    this.#leases.clear();
    this.#brokenSinceMs = undefined;
    this.#stream.stop();
    for (const client of waiting) client.fail({ code: error.status ?? Code.Unavailable, message: error.message });
  }
}

function responseTimeoutError(): ClientError {
  return new ClientError({ code: "etcd/unavailable", status: Code.Unavailable, message: "a renewal was not answered" });
}
