import type { LeaseId } from "@quorate/common";
import { RejectionLog } from "@quorate/common/internal";
import { LeaseGrantRequest } from "@quorate/proto";
import { type Fault, type MemberState, viewEntry } from "@quorate/state-machine";
import type { CorePorts, Limits } from "../contract/core-options.js";
import { type Holder, Reserve } from "../contract/fair-share.js";

/** The heap size of a lease, including its row in the lease bucket. */
const leaseBytes = 1000;
/** Each grant checks this many of the leases that were granted from the reserve, to release those that have ended. */
const checksPerGrant = 32;

type Ports = Pick<CorePorts, "clock" | "logger" | "memoryGauge">;
type Reserved = Readonly<{ id: LeaseId; holder: Holder; deadlineMs: number }>;

/**
 * Limits the memory of leases, by deciding whether this member proposes another grant. All leases of the cluster count
 * toward a share of the memory budget, which is halved under memory pressure, and may be exceeded without it. Beyond
 * the share, leases come from a small `Reserve`, and only those are attributed to clients.
 */
export class LeaseMemory {
  readonly #lessor: MemberState["lessor"];
  readonly #limits: Limits;
  readonly #ports: Ports;
  readonly #rejections: RejectionLog;
  readonly #reserve = new Reserve();
  /** The leases from the reserve: those whose grant is not applied yet, and all others. */
  readonly #proposed = new Set<Reserved>();
  readonly #granted = new Set<Reserved>();
  /** The position in `#granted` at which the search for ended leases continues. */
  #unchecked: Iterator<Reserved, undefined> | undefined;

  constructor(lessor: MemberState["lessor"], limits: Limits, ports: Ports) {
    this.#lessor = lessor;
    this.#limits = limits;
    this.#ports = ports;
    this.#rejections = new RejectionLog("refused leases", ports);
  }

  /**
   * @param holder the client that asks for the lease. @param entry its grant, which is about to be proposed.
   * @param spaceFor the number of leases that fit into the database.
   * @returns undefined if the grant is admitted.
   */
  admit(holder: Holder, entry: Uint8Array, spaceFor = Infinity): Fault | undefined {
    this.#releaseEnded();
    const { heapShareBytes = Infinity, requestTimeoutMs } = this.#limits;
    const leasesMax = Math.min(this.#limits.leasesMax ?? Infinity, spaceFor);
    const { size } = this.#lessor;
    const pressure = this.#ports.memoryGauge?.pressure();
    const hasMemory = pressure === "none" || size * leaseBytes < heapShareBytes / (pressure === undefined ? 1 : 2);
    if (size < leasesMax && hasMemory) return undefined;
    if (!this.#reserve.acquire(holder, leaseBytes, Math.min(heapShareBytes, leasesMax * leaseBytes))) {
      const reason =
        size >= spaceFor
          ? "no space for more leases beside the quotas: let keys share leases, or raise quota-backend-bytes"
          : "no memory for more leases: let keys share leases, or raise --memory-limit on all members";
      this.#rejections.add(reason, { client: holder.client.trim() });
      return size >= spaceFor ? { code: "server/quota-exceeded", reason } : { code: "server/too-many-leases" };
    }
    const { start, end } = viewEntry(entry);
    const id = LeaseGrantRequest.decode(entry.subarray(start, end)).ID as LeaseId;
    this.#proposed.add({ id, holder, deadlineMs: this.#ports.clock.monotonicMs() + requestTimeoutMs });
    return undefined;
  }

  /** To be called after entries have been applied. A grant that has failed counts as ended from its deadline. */
  applied(): void {
    if (this.#proposed.size === 0) return;
    const nowMs = this.#ports.clock.monotonicMs();
    for (const lease of this.#proposed) {
      if (!this.#lessor.has(lease.id) && nowMs < lease.deadlineMs) continue;
      this.#proposed.delete(lease);
      this.#granted.add(lease);
    }
  }

  #releaseEnded(): void {
    const [oldest] = this.#proposed;
    if (oldest !== undefined && oldest.deadlineMs <= this.#ports.clock.monotonicMs()) this.applied();
    for (let left = Math.min(checksPerGrant, this.#granted.size); left > 0; left--) {
      let lease = this.#unchecked?.next().value;
      if (lease === undefined) {
        this.#unchecked = this.#granted.values();
        lease = this.#unchecked.next().value as Reserved;
      }
      if (this.#lessor.has(lease.id)) continue;
      this.#granted.delete(lease);
      this.#reserve.release(lease.holder, leaseBytes);
    }
  }
}
