import type { MemberId } from "@quorate/common";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { Code, type Status } from "@quorate/transport";
import type { Connection } from "../call.js";
import type { SimWorld } from "../sim-world.js";

/** The longest pause of the Go client between two attempts to open a stream. */
const retryMs = 100;

/** One watch that resumes as in etcd's Go client 3.7, and is lost where that client closes its channel. */
export class GoWatch {
  /** Why the application has lost the watch. */
  lostBy: string | undefined;
  readonly #world: SimWorld;
  readonly #key: Uint8Array;
  readonly #route: () => Readonly<{ at: MemberId; connection: Connection }>;
  #nextRevision = 0n;
  #close: (() => void) | undefined;
  #isStopped = false;

  /** @param route chooses the member and the connection of each attempt. */
  constructor(world: SimWorld, key: string, route: () => Readonly<{ at: MemberId; connection: Connection }>) {
    this.#world = world;
    this.#key = Buffer.from(key);
    this.#route = route;
  }

  open(): void {
    if (this.#isStopped) return;
    const { at, connection } = this.#route();
    const stream = this.#world.stream(at, "/etcdserverpb.Watch/Watch", {
      connection,
      message: (message) => this.#received(WatchResponse.decode(message)),
      ended: (status) => this.#ended(status),
    });
    this.#close = stream.close;
    const value = WatchCreateRequest.create({ key: this.#key, startRevision: this.#nextRevision });
    stream.write(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
  }

  stop(): void {
    this.#isStopped = true;
    this.#close?.();
  }

  #received({ header, created, canceled, events }: WatchResponse): void {
    const revision = header?.revision ?? 0n;
    if (canceled) this.lostBy ??= "compaction";
    else if (!created) this.#nextRevision = (events.at(-1)?.kv?.modRevision ?? revision) + 1n;
    else if (this.#nextRevision === 0n) this.#nextRevision = revision;
  }

  #ended(status: Status | undefined): void {
    if (status !== undefined && (status.code !== Code.Unavailable || status.message === "etcdserver: no leader"))
      this.lostBy ??= status.message;
    if (this.lostBy === undefined) this.#world.cluster.clock.after(retryMs, () => this.open());
  }
}
