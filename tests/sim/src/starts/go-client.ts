import { PutRequest, RangeRequest, RangeResponse } from "@quorate/proto";
import { Code } from "@quorate/transport";
import { SimFailure } from "../sim-failure.js";
import type { CallEnd } from "../sim-world.js";
import type { Host, Hosts } from "./hosts.js";

const key = Buffer.from("counter");
const pauseMs = 400;
const timeoutMs = 2000;
/** Covers an election, a request that waits for its deadline, and both again after a second power loss. */
const outageMaxMs = 8000;

/**
 * Writes a counter and reads it back, as etcd's Go client does: it takes the endpoints in turn, and skips those that
 * refuse connections. After `Unavailable` it repeats a read, but never a write that it has sent.
 */
export class GoClient {
  /** Writes that were acknowledged and read back. */
  rounds = 0;
  /** Writes that a member has answered with an error. */
  failedWrites = 0;
  /** While there is no quorum, only the safety of its writes is checked. */
  expectsOutage = false;
  readonly #hosts: Hosts;
  #turn = 0;
  #sent = 0;
  #acknowledged = 0;
  #progressAtMs: number;
  #isStopped = false;

  /** The run fails if the client makes no progress, or misses an acknowledged write. */
  constructor(hosts: Hosts) {
    this.#hosts = hosts;
    this.#progressAtMs = hosts.world.nowMs();
    this.#run().catch((error: unknown) => hosts.fail(error));
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    const { world } = this.#hosts;
    while (!this.#isStopped) {
      const [isWritten, isRead] = [await this.#write(), await this.#read()];
      if (isWritten && isRead) {
        this.rounds += 1;
        this.#progressAtMs = world.nowMs();
      }
      if (this.expectsOutage) this.#progressAtMs = world.nowMs();
      if (!this.#isStopped && world.nowMs() - this.#progressAtMs > outageMaxMs) {
        throw new SimFailure("a healthy quorum makes progress", `no write since ${this.#progressAtMs}`);
      }
      await new Promise<void>((resolve) => world.cluster.clock.after(pauseMs, resolve));
    }
  }

  async #write(): Promise<boolean> {
    const value = Buffer.from(String(++this.#sent));
    const end = await this.#call("Put", PutRequest.encode({ key, value }), { isRepeatable: false });
    if ("status" in end) this.failedWrites += 1;
    if ("message" in end) this.#acknowledged = this.#sent;
    return "message" in end;
  }

  async #read(): Promise<boolean> {
    const end = await this.#call("Range", RangeRequest.encode({ key }), { isRepeatable: true });
    if (!("message" in end)) return false;
    const value = Number(Buffer.from(RangeResponse.decode(end.message).kvs[0]?.value ?? []).toString());
    if (value >= this.#acknowledged) return true;
    throw new SimFailure("acknowledged writes survive", `read ${value} after ${this.#acknowledged}`);
  }

  async #call(method: string, request: Uint8Array, { isRepeatable }: { isRepeatable: boolean }): Promise<CallEnd> {
    const all = this.#hosts.all.filter(({ ownTruth }) => ownTruth === undefined);
    for (let attempt = 1; ; attempt++) {
      const host = all[this.#turn++ % all.length] as Host;
      const end = await this.#hosts.call(host, `/etcdserverpb.KV/${method}`, request, timeoutMs);
      const isUnsent = "silence" in end && end.silence === "unsent";
      const isUnavailable =
        "silence" in end ? end.silence === "lost" : "status" in end && end.status.code === Code.Unavailable;
      if (attempt === all.length || !(isUnsent || (isRepeatable && isUnavailable))) return end;
    }
  }
}
