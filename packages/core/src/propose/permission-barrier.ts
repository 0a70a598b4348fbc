import type { Fault } from "@quorate/state-machine";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { ReadIndexQueue, WaitingRead } from "../lead/read-index-queue.js";

type Dependencies = Readonly<{
  readIndexQueue: Pick<ReadIndexQueue, "wait" | "remove">;
  requests: Pick<PendingRequests, "hasPermissionCheck" | "recheckPermission" | "waits">;
  fail(serial: number, fault: Fault): void;
}>;

/**
 * Apply does not check who requested a compaction, an alarm, a lease or a membership change, and this member's
 * users and roles may be outdated. So such a request waits for a read index and is checked again, each time
 * before it is sent to the leader. The one exception is a first attempt for which the leader confirms that no
 * permission has changed (`LeaderPermissions`).
 */
export class PermissionBarrier {
  readonly #dependencies: Dependencies;
  readonly #waiting = new Map<number, WaitingRead>();

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /** Runs `send` unless the request is rejected or cancelled first. It runs immediately if no check is needed. */
  pass(serial: number, send: () => void): void {
    const { readIndexQueue, requests, fail } = this.#dependencies;
    if (!requests.hasPermissionCheck(serial)) return send();
    const onReadIndex = (readFault?: Fault): void => {
      if (!this.#waiting.delete(serial) || !requests.hasPermissionCheck(serial)) return;
      requests.waits?.end(serial);
      if (readFault?.code === "server/leader-changed") return this.pass(serial, send);
      const fault = readFault ?? requests.recheckPermission(serial);
      if (fault === undefined) send();
      else fail(serial, fault);
    };
    const read: WaitingRead = { isBackground: true, serve: onReadIndex, reject: onReadIndex };
    this.#waiting.set(serial, read);
    requests.waits?.begin(serial, "core.wait-permissions");
    readIndexQueue.wait(read);
  }

  /** @returns false if the request was not waiting. */
  cancel(serial: number): boolean {
    const read = this.#waiting.get(serial);
    if (read !== undefined) this.#dependencies.readIndexQueue.remove(read);
    return this.#waiting.delete(serial);
  }
}
