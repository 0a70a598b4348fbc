import { IdMap } from "@quorate/common";
import type { Fault } from "@quorate/state-machine";
import type { FromCore } from "./core-link.js";

/** The part of the core that works on a request, and what it can do before the answer is there. */
export interface RequestOwner {
  /** True when `cancel` ends all work on the request. */
  readonly isAbandonable?: boolean;
  /** The caller has gone: the answer is not wanted any more. */
  cancel?(serial: number): void;
  /** The caller has taken the last piece of a streamed answer and can take the next one. */
  pull?(serial: number): void;
  /**
   * The caller has waited as long as it may. The owner fails the request and says why there is no
   * answer.
   */
  giveUp?(serial: number, waitedMs: number): void;
}

/**
 * Requests that the core works on for more than a moment, and the part that works on each. That
 * part enters the request; the answer takes it out.
 *
 * Proposals and ranges are not entered while they wait for the leader: they are so many that this
 * would be a twentieth of what the core does for a get. They are looked for when one is given up.
 */
export class Requests {
  readonly #owners = new IdMap<RequestOwner>();
  readonly #permissionChecks = new IdMap<() => Fault | undefined>();
  readonly #emit: (message: FromCore) => void;

  constructor(emit: (message: FromCore) => void) {
    this.#emit = emit;
  }

  /** Enters a request, or hands it to the next part that works on it. */
  enter(serial: number, owner: RequestOwner): void {
    this.#owners.set(serial, owner);
  }

  /** The part that has entered a request is done with it, and has not responded. */
  leave(serial: number): void {
    this.#owners.delete(serial);
  }

  /** Keeps the permission check of an admitted request until it ends, because apply will not repeat that check. */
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

  /** The client has gone. @returns false when the request is not here. */
  abandon(serial: number): boolean {
    const owner = this.#owners.get(serial);
    if (owner?.isAbandonable !== true) return owner !== undefined;
    this.cancel(serial);
    this.fail(serial, { code: "server/deadline" });
    return true;
  }

  /** The whole answer. */
  reply(serial: number, parts: readonly Uint8Array[]): void {
    this.#end(serial);
    this.#emit({ kind: "reply", serial, parts });
  }

  /** One piece of a streamed answer. */
  replyPiece(serial: number, parts: readonly Uint8Array[], { isLast }: { isLast: boolean }): void {
    if (isLast) this.#end(serial);
    this.#emit({ kind: "chunk", serial, parts, last: isLast });
  }

  /** The next bytes of a response that is too large to be handed over at once. */
  replyInPieces(serial: number, parts: readonly Uint8Array[], restBytes: number): void {
    if (restBytes === 0) this.#end(serial);
    this.#emit({ kind: "piece", serial, parts, restBytes });
  }

  fail(serial: number, fault: Fault): void {
    this.#end(serial);
    this.#emit({ kind: "fail", serial, fault });
  }

  /** @returns false when the request is not here. */
  cancel(serial: number): boolean {
    const owner = this.#owners.get(serial);
    this.#end(serial);
    owner?.cancel?.(serial);
    return owner !== undefined;
  }

  pull(serial: number): void {
    this.#owners.get(serial)?.pull?.(serial);
  }

  /** @returns false when the request is not here. */
  giveUp(serial: number, waitedMs: number): boolean {
    const owner = this.#owners.get(serial);
    if (owner === undefined) return false;
    if (owner.giveUp === undefined) this.fail(serial, { code: "server/timed-out" });
    else owner.giveUp(serial, waitedMs);
    return true;
  }

  #end(serial: number): void {
    if (this.#owners.size > 0) this.#owners.delete(serial);
    if (this.#permissionChecks.size > 0) this.#permissionChecks.delete(serial);
  }
}
