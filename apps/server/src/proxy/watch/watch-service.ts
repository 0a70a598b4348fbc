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

/** What the watch service needs. */
export type WatchPorts = Readonly<{ members: Members; clock: Clock; namespace: Namespace | undefined }>;

/** How much is shared. */
export type WatchStats = Readonly<{
  /** Watchers of clients beyond the first of each kind. */
  spared: number;
  /** Events that members did not have to send again. */
  events: number;
}>;

type Home = { readonly watches: SharedWatches; readonly histories: Histories };

/** Serves the watch streams of clients. Those that say the same of themselves share one stream to a member. */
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

  /** Streams that will probably stay at a faulty member get a home of their own, so that they do not hold up the others. */
  #place(call: StreamCall, { requestUnion: first }: WatchRequest): ClientStream {
    const habits = habitsOf(call);
    const isPlain = first?.kind === "createRequest" && !first.value.progressNotify;
    const stays = habits.moves === "never" || (habits.moves === "if-expecting-progress" && isPlain);
    // The metadata tells the same to another proxy behind this one.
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

  /** A home as one stream sees it. It is given up with its last stream. */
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

  /** An empty key is the first one there is. */
  #inside(request: WatchRequest): WatchRequest {
    const { namespace } = this.#ports;
    if (namespace === undefined || request.requestUnion?.kind !== "createRequest") return request;
    const { value } = request.requestUnion;
    value.key = namespace.prefixed(value.key.length === 0 ? Uint8Array.of(0) : value.key);
    value.rangeEnd = namespace.endInside(value.rangeEnd);
    return request;
  }
}
