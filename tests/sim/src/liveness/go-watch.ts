import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { progressNotification } from "@quorate/tests-data";
import { Code, type Status } from "@quorate/transport";
import type { SimWorld } from "../sim-world.js";
import type { RetryingClient } from "./retrying-client.js";

/** The longest pause of the Go client between two attempts to open a stream. */
const retryMs = 100;

type Options = Readonly<{ key: string; requiresLeader: boolean; wantsProgress: boolean }>;

/** One watch that resumes as in etcd's Go client 3.7, and is lost where that client closes its channel. */
export class GoWatch {
  /** Why the application has lost the watch. */
  lostBy: string | undefined;
  /** Its responses without events, and the statuses with which members have ended its stream. */
  readonly responses: string[] = [];
  readonly #revisions: number[] = [];
  #createdAt: number | undefined;
  readonly #world: SimWorld;
  readonly #key: Uint8Array;
  readonly #client: RetryingClient;
  readonly #options: Options;
  #nextRevision = 0n;
  #close: (() => void) | undefined;
  #isStopped = false;

  constructor(world: SimWorld, client: RetryingClient, options: Options) {
    this.#world = world;
    this.#client = client;
    this.#key = Buffer.from(options.key);
    this.#options = options;
  }

  open(): void {
    if (this.#isStopped) return;
    const listener = {
      message: (message: Uint8Array) => this.#received(WatchResponse.decode(message)),
      ended: (status: Status | undefined) => this.#ended(status),
    };
    this.#client.stream("/etcdserverpb.Watch/Watch", this.#options.requiresLeader, listener, (stream) => {
      this.#close = stream.close;
      if (this.#isStopped) return stream.close();
      const progressNotify = this.#options.wantsProgress;
      const value = WatchCreateRequest.create({ key: this.#key, startRevision: this.#nextRevision, progressNotify });
      stream.write(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#close?.();
  }

  /** @returns how its events differ from the changes of its key. A watch that was lost lacks the last ones. */
  findWrongEvents(): string | undefined {
    const { key } = this.#options;
    const changes = this.#world.truth.revisions
      .filter(({ revision, events }) => revision > (this.#createdAt ?? 0) && events.some((one) => one.key === key))
      .map(({ revision }) => revision);
    const expected = this.lostBy === undefined ? changes : changes.slice(0, this.#revisions.length);
    return `${expected}` === `${this.#revisions}` ? undefined : `got the revisions ${this.#revisions}, not ${expected}`;
  }

  #received({ header, created, canceled, cancelReason, events }: WatchResponse): void {
    const revision = header?.revision ?? 0n;
    const isProgress = !created && !canceled && events.length === 0;
    if (isProgress) this.#client.received.add(progressNotification);
    if (events.length === 0) this.responses.push(isProgress ? progressNotification : canceled ? "canceled" : "created");
    this.#createdAt ??= Number(revision);
    this.#revisions.push(...events.map(({ kv }) => Number(kv?.modRevision)));
    if (canceled) this.lostBy ??= cancelReason || "compaction";
    else if (!created) this.#nextRevision = (events.at(-1)?.kv?.modRevision ?? revision) + 1n;
    else if (this.#nextRevision === 0n) this.#nextRevision = revision;
  }

  #ended(status: Status | undefined): void {
    this.responses.push(status?.message ?? "connection lost");
    if (status !== undefined && (status.code !== Code.Unavailable || status.message === "etcdserver: no leader"))
      this.lostBy ??= status.message;
    if (this.lostBy === undefined) this.#world.cluster.clock.after(retryMs, () => this.open());
  }
}
