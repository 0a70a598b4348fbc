import type { PersistentStreamHooks } from "@quorate/client";
import type { Clock } from "@quorate/common";
import { WatchRequest, WatchResponse } from "@quorate/proto";
import type { GrpcServices, StreamCall } from "@quorate/transport";
import { failoverHeader } from "../../api/grpc/failover/retry-habit.js";
import type { Namespace } from "../keys/namespace.js";
import { identityOf } from "../members/caller-identity.js";
import type { Members } from "../members/members.js";
import { decodeOr } from "../members/malformed.js";
import { ProgressTrust } from "../members/progress-trust.js";
import { habitsOf } from "./client-habits.js";
import { ClientStream, type WatchHome } from "./client-stream.js";
import { Histories } from "./histories.js";
import type { DecodeAnswer } from "./kept-stream.js";
import { SharedWatches } from "./shared-watches.js";
import type { SharingCount } from "./source.js";

const path = "/etcdserverpb.Watch/Watch";

/** The dependencies of the watch service. */
export type WatchPorts = Readonly<{ members: Members; clock: Clock; namespace: Namespace | undefined }>;

/** The work that coalescing has saved the members. */
export type WatchStats = Readonly<{
  /** Client watchers beyond the first of each shared watcher. */
  spared: number;
  /** Events that members did not have to send again. */
  events: number;
}>;

type Home = { readonly watches: SharedWatches; readonly histories: Histories };

/** Serves clients' watch streams. Clients with the same credentials share one stream to a member. */
export class WatchService {
  readonly #ports: WatchPorts;
  readonly #homes = new Map<string, Home>();
  readonly #shared: SharingCount = { events: 0 };
  readonly #trust: ProgressTrust;

  constructor(ports: WatchPorts) {
    this.#ports = ports;
    this.#trust = new ProgressTrust(ports);
  }

  register(services: GrpcServices): void {
    services.bidi(path, (call) => this.#open(call));
  }

  stats(): WatchStats {
    const spared = [...this.#homes.values()].reduce((sum, { watches }) => sum + watches.spared, 0);
    return { spared, events: this.#shared.events };
  }

  #open(call: StreamCall): void {
    let stream: ClientStream | undefined;
    call.onMessage((message) => {
      const request = decodeOr(WatchRequest, message, (status) => (stream ?? call).fail(status));
      if (request === undefined) return;
      stream ??= this.#place(call, request);
      stream.take(this.#inside(request));
    });
  }

  /** Clients that probably allow no failover are grouped separately, so that they do not prevent that of the others. */
  #place(call: StreamCall, { requestUnion: first }: WatchRequest): ClientStream {
    const habits = habitsOf(call);
    const isPlain = first?.kind === "createRequest" && !first.value.progressNotify;
    const stays = habits.moves === "never" || (habits.moves === "if-expecting-progress" && isPlain);
    // The header also passes this preference on, in case the endpoint is another proxy.
    const identity = { ...identityOf(call.metadata), ...(stays && { [failoverHeader]: "false" }) };
    const name = JSON.stringify(identity);
    const home = this.#homes.get(name) ?? this.#makeHome(identity);
    this.#homes.set(name, home);
    return new ClientStream(call, habits, this.#viewOf(name, home), this.#ports.members.seen);
  }

  #makeHome(metadata: Readonly<Record<string, string>>): Home {
    const { members, clock } = this.#ports;
    const ports = {
      clock,
      open: (hooks: PersistentStreamHooks) =>
        members.keepStream(path, metadata, { ...hooks, mayMove: () => watches.mayMove }),
      decode: this.#decode,
      trusts: ({ header }: WatchResponse) => this.#trust.trusts(header, metadata),
      shared: this.#shared,
    };
    const histories = new Histories(ports);
    const needsLeader = metadata.hasleader === "true";
    const watches: SharedWatches = new SharedWatches({ ...ports, histories, needsLeader });
    return { watches, histories };
  }

  /** Adapts a group to the interface that a client stream uses. The group is deleted with its last client. */
  #viewOf(name: string, home: Home): WatchHome {
    const { watches, histories } = home;
    return {
      join: (client) => watches.join(client),
      create: (reader) => watches.create(reader),
      leave: (reader) => watches.leave(reader),
      resume: (reader) => histories.resume(reader),
      askProgress: (client) => watches.askProgress(client),
      forget: (client) => {
        watches.forget(client);
        if (watches.isEmpty) this.#homes.delete(name);
      },
    };
  }

  readonly #decode: DecodeAnswer = (message) => {
    const answer = WatchResponse.decode(message);
    const { members, namespace } = this.#ports;
    members.seen.note(answer.header);
    if (namespace === undefined) return answer;
    for (const { kv, prevKv } of answer.events) {
      if (kv !== undefined) kv.key = namespace.outside(kv.key);
      if (prevKv !== undefined) prevKv.key = namespace.outside(prevKv.key);
    }
    return answer;
  };

  /** Adds the namespace prefix to a creation request. An empty key means the smallest key, "\0". */
  #inside(request: WatchRequest): WatchRequest {
    const { namespace } = this.#ports;
    if (namespace === undefined || request.requestUnion?.kind !== "createRequest") return request;
    const { value } = request.requestUnion;
    value.key = namespace.prefixed(value.key.length === 0 ? Uint8Array.of(0) : value.key);
    value.rangeEnd = namespace.endInside(value.rangeEnd);
    return request;
  }
}
