import type { ErrorDetail } from "@quorate/state-machine";
import type { Requests } from "../contract/requests.js";
import type { ReadGate, WaitingRead } from "../lead/read-gate.js";

type Parts = Readonly<{
  gate: Pick<ReadGate, "wait" | "forget">;
  requests: Pick<Requests, "hasPermissionCheck" | "recheckPermission">;
  fail(serial: number, fault: ErrorDetail): void;
}>;

/**
 * Apply does not check who requested a compaction, an alarm, a lease or a membership change, and this member's
 * users and roles may be outdated. So such a request waits for a read index and is checked again, each time
 * before it is sent to the leader. `LeaderPermissions` has the one exception.
 */
export class PermissionBarrier {
  readonly #parts: Parts;
  readonly #waiting = new Map<number, WaitingRead>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Runs `send` unless the request is rejected or cancelled first. It runs immediately if no check is needed. */
  pass(serial: number, send: () => void): void {
    const { gate, requests, fail } = this.#parts;
    if (!requests.hasPermissionCheck(serial)) return send();
    const end = (readFault?: ErrorDetail): void => {
      if (!this.#waiting.delete(serial) || !requests.hasPermissionCheck(serial)) return;
      if (readFault?.code === "server/leader-changed") return this.pass(serial, send);
      const fault = readFault ?? requests.recheckPermission(serial);
      if (fault === undefined) send();
      else fail(serial, fault);
    };
    const read: WaitingRead = { isBackground: true, serve: end, refuse: end };
    this.#waiting.set(serial, read);
    gate.wait(read);
  }

  /** @returns false if the request was not waiting. */
  cancel(serial: number): boolean {
    const read = this.#waiting.get(serial);
    if (read !== undefined) this.#parts.gate.forget(read);
    return this.#waiting.delete(serial);
  }
}
