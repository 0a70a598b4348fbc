import { ClientError, rpcs } from "@quorate/client";
import type { Session } from "../../connection/session.js";

/** With more leases than this, one list of all leases replaces a request for each. */
const singleRequestsMax = 8;

/** A cache of which leases are still alive. */
export class LiveLeases {
  readonly #session: Session;
  readonly #timeoutMs: number;
  /** Whether each lease that was queried individually is alive, by lease ID. */
  readonly #known = new Map<bigint, boolean>();
  /** The IDs of all leases once they have been listed, or "denied" if the user may not list them. */
  #listed: ReadonlySet<bigint> | "denied" | undefined;

  constructor(session: Session, timeoutMs: number) {
    this.#session = session;
    this.#timeoutMs = timeoutMs;
  }

  /** The lease must have been passed to `lookUp` or `refresh` before. */
  isAlive(lease: bigint): boolean {
    return this.#known.get(lease) ?? (typeof this.#listed === "object" && this.#listed.has(lease));
  }

  /** Looks up the leases that are not known yet. @throws ClientError */
  async lookUp(leases: readonly bigint[]): Promise<void> {
    const unknown = new Set(leases.filter((lease) => lease !== 0n && !this.#known.has(lease)));
    if (this.#known.size + unknown.size > singleRequestsMax) this.#listed ??= await this.#list();
    if (typeof this.#listed !== "object") await this.refresh([...unknown]);
  }

  /** Queries the leases concurrently, even if they are cached. @throws ClientError */
  async refresh(leases: readonly bigint[]): Promise<void> {
    const toQuery = [...new Set(leases)].filter((lease) => lease !== 0n);
    await Promise.all(
      toQuery.map(async (ID) => {
        const { TTL } = await this.#session.call(rpcs.leaseTimeToLive, { ID }, { timeoutMs: this.#timeoutMs });
        this.#known.set(ID, TTL >= 0n); // A TTL of 0 means that the lease is in its last second.
      }),
    );
  }

  async #list(): Promise<ReadonlySet<bigint> | "denied"> {
    try {
      const { leases } = await this.#session.client.call(rpcs.leaseLeases, {}, { timeoutMs: this.#timeoutMs });
      return new Set(leases.map(({ ID }) => ID));
    } catch (error) {
      if (error instanceof ClientError && error.code === "etcd/permission-denied") return "denied";
      throw error;
    }
  }
}
