import type { Clock, Logger, Timer } from "@quorate/common";
import { connectionFields } from "../contract/requesters.js";
import { decodeConnection } from "../contract/client-connection.js";
import type { Caller } from "../contract/core-link.js";

const windowMs = 10_000;
/** The limit for one address is lower, so that a client which retries without a pause does not hide the others. */
const linesMax = { total: 50, perAddress: 10 };
const userLengthMax = 128;

/**
 * Logs failed logins with etcd's message. Anybody can cause them, so their rate and length are limited, and those that
 * were left out are counted in a line at the end of their time window.
 */
export class FailedLoginLog {
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  #window: { readonly byAddress: Map<string, number>; lines: number; suppressed: number } | undefined;
  #timer: Timer | undefined;

  constructor(ports: { clock: Clock; logger: Logger }) {
    this.#ports = ports;
  }

  add(user: string, caller: Caller | undefined, error: string): void {
    const window = this.#window ?? this.#openWindow();
    const address = caller?.connection === undefined ? "" : decodeConnection(caller.connection).address;
    const ofAddress = window.byAddress.get(address) ?? 0;
    if (window.lines >= linesMax.total || ofAddress >= linesMax.perAddress) {
      window.suppressed++;
      return;
    }
    window.lines++;
    window.byAddress.set(address, ofAddress + 1);
    const fields = { user: user.slice(0, userLengthMax), error, ...connectionFields(caller?.connection) };
    this.#ports.logger.warn("invalid authentication was requested", fields);
  }

  #openWindow() {
    const window = { byAddress: new Map<string, number>(), lines: 0, suppressed: 0 };
    this.#window = window;
    this.#timer = this.#ports.clock.after(windowMs, () => this.stop());
    return window;
  }

  /** Ends the current window. */
  stop(): void {
    const suppressed = this.#window?.suppressed ?? 0;
    this.#timer?.cancel();
    this.#window = undefined;
    if (suppressed > 0) this.#ports.logger.warn("further logins have failed", { suppressed });
  }
}
