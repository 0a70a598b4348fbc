import { failoverHeader } from "@quorate/api/grpc";
import type { PersistentStreamHooks } from "@quorate/client";
import { type Namespace, resumeHeader } from "@quorate/client/internal";
import type { Clock } from "@quorate/common";
import { WatchRequest, WatchResponse } from "@quorate/proto";
import type { GrpcServices, StreamCall } from "@quorate/transport";
import { identityOf } from "../members/caller-identity.js";
import type { MemberPool } from "../members/member-pool.js";
import { decodeOrReject } from "../members/decode.js";
import { ProgressTrust } from "../members/progress-trust.js";
import { behaviorOf } from "./client-behavior.js";
import { ClientStream, type WatchGroup } from "./client-stream.js";
import { CatchUpPool } from "./catch-up-pool.js";
import type { DecodeResponse } from "./watch-stream.js";
import { SharedWatches } from "./shared-watches.js";
import type { CoalescingStats } from "./upstream-watcher.js";

const path = "/etcdserverpb.Watch/Watch";

/** The dependencies of the watch service. */
export type WatchPorts = Readonly<{ members: MemberPool; clock: Clock; namespace: Namespace | undefined }>;

/** The work that coalescing has saved the members. */
export type WatchStats = Readonly<{
  /** Client watchers beyond the first of each shared watcher. */
  coalescedWatchers: number;
  /** Events that members did not have to send again. */
  events: number;
}>;

type CallerGroup = { readonly watches: SharedWatches; readonly catchUpPool: CatchUpPool };

/**
 * Serves clients' watch streams. Clients with the same credentials form a group, which shares one stream to a member,
 * and one watcher there for the same keys (coalescing).
 */
export class WatchService {
  readonly #ports: WatchPorts;
  readonly #groups = new Map<string, CallerGroup>();
  readonly #coalescingStats: CoalescingStats = { events: 0 };
  readonly #trust: ProgressTrust;

  constructor(ports: WatchPorts) {
    this.#ports = ports;
    this.#trust = new ProgressTrust(ports);
  }

  register(services: GrpcServices): void {
    services.bidi(path, (call) => this.#open(call));
  }

  stats(): WatchStats {
    const coalescedWatchers = [...this.#groups.values()].reduce(
      (sum, { watches }) => sum + watches.coalescedWatchers,
      0,
    );
    return { coalescedWatchers, events: this.#coalescingStats.events };
  }

  #open(call: StreamCall): void {
    let stream: ClientStream | undefined;
    call.onMessage((message) => {
      const request = decodeOrReject(WatchRequest, message, (status) => (stream ?? call).fail(status));
      if (request === undefined) return;
      stream ??= this.#assignGroup(call, request);
      stream.handleRequest(this.#addNamespace(request));
    });
  }

  /** Clients that probably allow no failover are grouped separately, so that they do not prevent that of the others. */
  #assignGroup(call: StreamCall, { requestUnion: first }: WatchRequest): ClientStream {
    const behavior = behaviorOf(call);
    // A plain watcher asks for no progress notifications.
    const isPlain = first?.kind === "createRequest" && !first.value.progressNotify;
    const stays = behavior.failover === "never" || (behavior.failover === "if-expecting-progress" && isPlain);
    // The headers also pass these preferences on, in case the endpoint is another proxy.
    const identity = {
      ...identityOf(call.metadata),
      ...(stays && { [failoverHeader]: "false" }),
      ...(call.metadata.get(resumeHeader) === "false" && { [resumeHeader]: "false" }),
    };
    const groupKey = JSON.stringify(identity);
    const group = this.#groups.get(groupKey) ?? this.#createGroup(identity);
    this.#groups.set(groupKey, group);
    return new ClientStream(call, behavior, this.#asWatchGroup(groupKey, group), this.#ports.members.latestHeader);
  }

  #createGroup(metadata: Readonly<Record<string, string>>): CallerGroup {
    const { members, clock } = this.#ports;
    // The next stream may lead to a restored cluster, and no response would show that. Some clients ask to be told.
    const resumes = metadata[resumeHeader] === undefined;
    const ports = {
      clock,
      open: (hooks: PersistentStreamHooks) =>
        members.keepStream(path, metadata, {
          ...hooks,
          onBroken: (error, isFinal) => hooks.onBroken(error, isFinal || !resumes),
          mayMove: () => watches.mayMove,
        }),
      decode: this.#decode,
      trustsProgress: ({ header }: WatchResponse) => this.#trust.trusts(header, metadata),
      coalescingStats: this.#coalescingStats,
    };
    const catchUpPool = new CatchUpPool(ports);
    const needsLeader = metadata.hasleader === "true";
    const watches: SharedWatches = new SharedWatches({ ...ports, catchUpPool, needsLeader });
    return { watches, catchUpPool };
  }

  /** Adapts a group to the interface that a client stream uses. The group is deleted with its last client. */
  #asWatchGroup(groupKey: string, group: CallerGroup): WatchGroup {
    const { watches, catchUpPool } = group;
    return {
      join: (client) => watches.join(client),
      create: (watcher) => watches.create(watcher),
      leave: (watcher) => watches.leave(watcher),
      resume: (watcher) => catchUpPool.resume(watcher),
      requestProgress: (client) => watches.requestProgress(client),
      removeClient: (client) => {
        watches.removeClient(client);
        if (watches.isEmpty) this.#groups.delete(groupKey);
      },
    };
  }

  readonly #decode: DecodeResponse = (message) => {
    const response = WatchResponse.decode(message);
    const { members, namespace } = this.#ports;
    members.latestHeader.record(response.header);
    namespace?.removeFromEvents(response);
    return response;
  };

  #addNamespace(request: WatchRequest): WatchRequest {
    if (request.requestUnion?.kind === "createRequest") this.#ports.namespace?.addToWatch(request.requestUnion.value);
    return request;
  }
}
