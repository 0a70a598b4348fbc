import type { LogFields } from "@quorate/common";
import type { ClientError } from "./client-error.js";
import { Emitter, notify } from "./emitter.js";

/** The events of `client.on`, each with the argument of its listeners. */
export type ClientEvents = {
  /** An endpoint serves, for the first time or again. */
  connected: { readonly endpoint: string };
  /** An endpoint is unreachable, has no leader or is too slow. This is emitted once, until it has served again. */
  disconnected: { readonly endpoint: string; readonly reason: string };
  /** A call or stream has failed with `error`, and is tried again after `delayMs`. */
  retry: { readonly method: string; readonly error: ClientError; readonly delayMs: number };
};

/** Receives a constant message and its fields. `console` and the `Logger` of `@quorate/common` fit. */
export type ClientLogger = Readonly<Record<"debug" | "info" | "warn", (message: string, fields?: LogFields) => void>>;

/** Reports what the client does to the application's listeners and logger. */
export class Reporter {
  readonly events = new Emitter<ClientEvents>(["connected", "disconnected", "retry"]);
  readonly #logger: ClientLogger | undefined;

  constructor(logger: ClientLogger | undefined) {
    this.#logger = logger;
  }

  log(level: keyof ClientLogger, message: string, fields: LogFields): void {
    notify(() => this.#logger?.[level](message, fields));
  }

  /** @param reason why the endpoint is avoided; undefined if it serves. */
  endpointChanged(endpoint: string, reason: string | undefined): void {
    if (reason === undefined) {
      this.log("info", "connected to an endpoint", { endpoint });
      this.#emit("connected", { endpoint });
    } else {
      this.log("warn", "an endpoint does not serve", { endpoint, reason });
      this.#emit("disconnected", { endpoint, reason });
    }
  }

  retrying(method: string, error: ClientError, delayMs: number): void {
    const { endpoint, code, message: reason } = error;
    this.log("debug", "retrying a call", { method, endpoint, code, reason, delayMs: Math.round(delayMs) });
    this.#emit("retry", { method, error, delayMs });
  }

  /** Listeners run later, because they may call the client, which is in the middle of a state change now. */
  #emit<Name extends keyof ClientEvents>(name: Name, event: ClientEvents[Name]): void {
    queueMicrotask(() => this.events.emit(name, event));
  }
}
