import type { KeyRange } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import { type ClientConnection, decodeConnection } from "../contract/client-connection.js";
import type { Caller, FromCore, ToCore } from "../contract/core-link.js";

/** The unit of fair queueing: the requests of one user on one connection. */
export type Flow = {
  /** Flows with the same name and address belong to one client, and divide its share among them. */
  readonly client: string;
  /** The user, or else the name in the certificate, or empty. */
  readonly name: string;
  readonly connection: ClientConnection;
  /** The valid token from which `name` was taken. */
  readonly token: string | undefined;
  /** Recent apply time of one write of single keys, and of one that covers a range or a lease. */
  keyWriteMs: number;
  rangeWriteMs: number | undefined;
  /** The apply time of its last single-key write, as it was counted toward `keyWriteMs`. */
  lastWriteMs: number;
  /** When its last write arrived. It is set back after a pause, which lets a few writes bypass the write queue. */
  wroteAtMs: number;
  /** The estimated CPU time of its writes in the current period of `WriteBalance`, which maintains it. */
  periodWriteMs: number;
  /** Belongs to the `FlowObserver`, which finds its counters here without a lookup. */
  usage: unknown;
};

/** Sees every message between the API layer and the core once, and every watcher. */
export interface FlowObserver {
  received(message: ToCore): void;
  sent(message: FromCore): void;
  watcherAdded(flow: Flow, range: KeyRange): WatcherObserver | undefined;
}

export interface WatcherObserver {
  /** Bytes of events. */
  sent(bytes: number): void;
  removed(): void;
}

/** Beyond this, all flows are forgotten and created again on demand. */
const flowsMax = 16_384;

/** Maps each request to its flow. */
export class Flows {
  /** Work that no local client has asked for: the member's own, and that of other members. */
  readonly internal: Flow = createFlow({ id: 0, address: "internal", certificateName: "", userAgent: "" });
  observer: FlowObserver | undefined = undefined;
  readonly #state: Pick<MemberState, "auth"> | undefined;
  readonly #flows = new Map<string, Flow>();
  /** Caches the last lookup, because consecutive requests often come from one connection. */
  #lastConnection = "";
  #lastFlow = this.internal;

  /** @param state without it, as in a thread that only serves client sockets, tokens name no user. */
  constructor(state?: Pick<MemberState, "auth">) {
    this.#state = state;
  }

  of({ connection, token }: Caller): Flow {
    if (connection === undefined) return this.internal;
    const latest = this.latestOf(connection);
    const auth = this.#state?.auth;
    if (token === latest.token || token === undefined || auth?.isEnabled !== true) return latest;
    const user = auth.identify(token)?.user;
    if (user === undefined) return latest;
    const flow =
      user === latest.name ? { ...latest, token, periodWriteMs: 0 } : createFlow(latest.connection, user, token);
    this.#flows.set(connection, flow);
    this.#lastFlow = flow;
    return flow;
  }

  /** The flow of a connection's last authenticated request. Work without credentials counts toward it. */
  latestOf(connection: string): Flow {
    if (connection === this.#lastConnection) return this.#lastFlow;
    let flow = this.#flows.get(connection);
    if (flow === undefined) {
      if (this.#flows.size >= flowsMax) this.#flows.clear();
      flow = createFlow(decodeConnection(connection));
      this.#flows.set(connection, flow);
    }
    this.#lastConnection = connection;
    this.#lastFlow = flow;
    return flow;
  }
}

export function createFlow(connection: ClientConnection, name = connection.certificateName, token?: string): Flow {
  return {
    client: `${connection.address} ${name}`,
    name,
    connection,
    token,
    keyWriteMs: 0,
    rangeWriteMs: undefined,
    lastWriteMs: 0,
    wroteAtMs: Number.NEGATIVE_INFINITY,
    periodWriteMs: 0,
    usage: undefined,
  };
}
