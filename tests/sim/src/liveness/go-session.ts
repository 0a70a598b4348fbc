import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "@quorate/proto";
import type { SimWorld } from "../sim-world.js";
import type { RetryingClient, Stream } from "./retrying-client.js";

export const sessionTtlSeconds = 10;
const ttlMs = 1000 * sessionTtlSeconds;
/** The Go client looks for due renewals this often, and waits as long before it opens a stream again. */
const loopMs = 500;

/** A lease that is renewed as by etcd's Go client. A lock is a key of such a lease, and is lost with it. */
export class GoSession {
  isLost = false;
  readonly #world: SimWorld;
  readonly #client: RetryingClient;
  readonly #id: bigint;
  #renewedAtMs: number;
  #stream: Stream | undefined;
  #isStopped = false;

  /** @param id a lease that has just been granted. */
  constructor(world: SimWorld, client: RetryingClient, id: bigint) {
    this.#world = world;
    this.#client = client;
    this.#id = id;
    this.#renewedAtMs = world.nowMs();
    this.#open();
    this.#loop();
  }

  stop(): void {
    this.#isStopped = true;
    this.#stream?.close();
  }

  #open(): void {
    if (this.#isStopped) return;
    const message = (bytes: Uint8Array): void => {
      this.isLost ||= LeaseKeepAliveResponse.decode(bytes).TTL <= 0n;
      this.#renewedAtMs = this.#world.nowMs();
      this.#world.note(`lease ${this.#id} is ${this.isLost ? "gone" : "renewed"}`);
    };
    const ended = (): void => {
      this.#stream = undefined;
      this.#world.cluster.clock.after(loopMs, () => this.#open());
    };
    this.#client.stream("/etcdserverpb.Lease/LeaseKeepAlive", true, { message, ended }, (stream) => {
      this.#stream = stream;
      if (this.#isStopped) stream.close();
    });
  }

  #loop(): void {
    const ageMs = this.#world.nowMs() - this.#renewedAtMs;
    if (this.#isStopped) return;
    this.isLost ||= ageMs > ttlMs;
    if (this.isLost) return this.stop();
    if (ageMs >= ttlMs / 3) this.#stream?.write(LeaseKeepAliveRequest.encode({ ID: this.#id }));
    this.#world.cluster.clock.after(loopMs, () => this.#loop());
  }
}
