import { IdMap } from "@quorate/common";
import type { Fault } from "@quorate/state-machine";
import type { RequestWaits } from "../tracing/request-waits.js";
import type { FromCore } from "./core-link.js";

/** The component that is processing a request. It receives the request's cancellation, flow control and timeout. */
export interface RequestOwner {
  /** True when `cancel` ends all work on the request. */
  readonly isAbandonable?: boolean;
  /** The caller has gone, and no longer wants the response. */
  cancel?(serial: number): void;
  /** The caller has consumed the previous chunk of a streamed response, and is ready for the next. */
  pull?(serial: number): void;
  /** The change of settings or quotas that the owner has proposed is applied. The owner must respond. */
  valuesChanged?(): void;
  /** The request has timed out. The owner must fail it with an error that gives the cause. */
  timeOut?(serial: number, waitedMs: number): void;
}

/**
 * Sends responses to the API layer, and maps each long-running request to its owner. The owner registers the request,
 * and the response removes it. A request is identified by its `serial`, which the API layer assigns.
 *
 * Proposals and ranges are not registered while they wait for the leader, because that would cost a twentieth of the
 * core's work for a get. When one is cancelled or times out, `MemberCore` searches for it instead.
 */
export class PendingRequests {
  /** Records in a sampled request's trace what it waits for. Undefined without tracing. */
  readonly waits: RequestWaits | undefined;
  readonly #owners = new IdMap<RequestOwner>();
  readonly #permissionChecks = new IdMap<() => Fault | undefined>();
  readonly #emit: (message: FromCore) => void;

  constructor(emit: (message: FromCore) => void, waits?: RequestWaits) {
    this.#emit = emit;
    this.waits = waits;
  }

  /** Registers a request, or passes it to its next owner. */
  register(serial: number, owner: RequestOwner): void {
    this.#owners.set(serial, owner);
  }

  /** The owner is done with a request, and has not responded. */
  unregister(serial: number): void {
    this.#owners.delete(serial);
  }

  /**
   * Keeps the permission check that a request has passed until the request ends, because apply will not repeat that
   * check.
   */
  keepPermissionCheck(serial: number, check: () => Fault | undefined): void {
    this.#permissionChecks.set(serial, check);
  }

  hasPermissionCheck(serial: number): boolean {
    return this.#permissionChecks.size > 0 && this.#permissionChecks.get(serial) !== undefined;
  }

  /** To be called after a request has waited, before it has any effect. @returns why it is no longer permitted. */
  recheckPermission(serial: number): Fault | undefined {
    return this.#permissionChecks.get(serial)?.();
  }

  /** The client has gone. @returns false if the request is not registered. */
  abandon(serial: number): boolean {
    const owner = this.#owners.get(serial);
    if (owner?.isAbandonable !== true) return owner !== undefined;
    this.cancel(serial);
    this.fail(serial, { code: "server/deadline" });
    return true;
  }

  /** Sends a complete response. */
  respond(serial: number, parts: readonly Uint8Array[]): void {
    this.#end(serial);
    this.#emit({ kind: "reply", serial, parts });
  }

  /** Sends one message of a server stream. */
  respondStreamMessage(serial: number, parts: readonly Uint8Array[], { isLast }: { isLast: boolean }): void {
    if (isLast) this.#end(serial);
    this.#emit({ kind: "chunk", serial, parts, last: isLast });
  }

  /** Sends the next chunk of a single response that is too large to send at once. */
  respondChunk(serial: number, parts: readonly Uint8Array[], remainingBytes: number): void {
    if (remainingBytes === 0) this.#end(serial);
    this.#emit({ kind: "response-part", serial, parts, remainingBytes });
  }

  fail(serial: number, fault: Fault): void {
    this.#end(serial);
    this.#emit({ kind: "fail", serial, fault });
  }

  /** @returns false if the request is not registered. */
  cancel(serial: number): boolean {
    const owner = this.#owners.get(serial);
    this.#end(serial);
    owner?.cancel?.(serial);
    return owner !== undefined;
  }

  valuesChanged(serial: number): void {
    this.#owners.get(serial)?.valuesChanged?.();
  }

  pull(serial: number): void {
    this.#owners.get(serial)?.pull?.(serial);
  }

  /** @returns false if the request is not registered. */
  timeOut(serial: number, waitedMs: number): boolean {
    const owner = this.#owners.get(serial);
    if (owner === undefined) return false;
    if (owner.timeOut === undefined) this.fail(serial, { code: "server/timed-out" });
    else owner.timeOut(serial, waitedMs);
    return true;
  }

  #end(serial: number): void {
    this.waits?.finished(serial);
    if (this.#owners.size > 0) this.#owners.delete(serial);
    if (this.#permissionChecks.size > 0) this.#permissionChecks.delete(serial);
  }
}
