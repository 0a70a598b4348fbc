import type { MemberId } from "@quorate/common";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "@quorate/proto";
import type { LeaseBook } from "./lease-book.js";
import type { SimWorld } from "./sim-world.js";

const service = "/etcdserverpb.Lease/";

/** Makes lease requests, and records their responses in the book that checks them. */
export class LeaseWork {
  readonly #world: SimWorld;
  readonly #book: LeaseBook;
  /** Leases that no plan names and that never get keys. */
  #nextId = 1_000_000n;

  constructor(world: SimWorld, book: LeaseBook) {
    this.#world = world;
    this.#book = book;
  }

  /** @param granted runs only when the grant is acknowledged. */
  grant(at: MemberId, id: bigint, ttlSeconds: number, granted: () => void): void {
    const askedAtMs = this.#world.nowMs();
    this.#world.unary(
      at,
      `${service}LeaseGrant`,
      LeaseGrantRequest.encode({ ID: id, TTL: BigInt(ttlSeconds) }),
      (end) => {
        if (!("message" in end)) return;
        this.#book.renewed(id, Number(LeaseGrantResponse.decode(end.message).TTL), askedAtMs);
        granted();
      },
    );
  }

  /** @param answered gets the TTL, and runs only when there is a response. */
  keepAlive(at: MemberId, id: bigint, answered: (ttlSeconds: number) => void): void {
    const askedAtMs = this.#world.nowMs();
    const stream = this.#world.stream(at, `${service}LeaseKeepAlive`, {
      message: (message) => {
        const ttlSeconds = Number(LeaseKeepAliveResponse.decode(message).TTL);
        this.#world.note(`lease ${id} at ${at}: renewed for ${ttlSeconds} s`);
        stream.close();
        // A failed check must not unwind through the member that is responding.
        this.#world.cluster.clock.after(0, () => {
          if (ttlSeconds > 0) this.#book.renewed(id, ttlSeconds, askedAtMs);
          answered(ttlSeconds);
        });
      },
      ended: () => {},
    });
    stream.write(LeaseKeepAliveRequest.encode({ ID: id }));
    this.#world.cluster.clock.after(5000, () => stream.close());
  }

  /** Renewals race the grant's apply, and then the revocation's, at every member. */
  revokeAndRenew(at: MemberId): void {
    const world = this.#world;
    const id = this.#nextId++;
    const renew = (): void => {
      this.keepAlive(world.pick(world.random.integer(0, 59)), id, (renewed) => {
        if (renewed === 0) this.#book.seenGone(id, world.nowMs());
        this.#revoke(at, id);
      });
    };
    // Some renewals come late, so that the leader may have changed since the grant.
    this.grant(at, id, 5, () => world.cluster.clock.after(world.random.pick([0, 0, 3500]), renew));
  }

  #revoke(at: MemberId, id: bigint): void {
    const world = this.#world;
    world.unary(at, `${service}LeaseRevoke`, LeaseRevokeRequest.encode({ ID: id }), (end) => {
      if (!("message" in end)) return;
      this.#book.revoked(id, world.nowMs());
      for (const member of world.cluster.members) {
        this.keepAlive(member, id, () => {});
        this.#timeToLive(member, id);
      }
    });
  }

  #timeToLive(at: MemberId, id: bigint): void {
    const askedAtMs = this.#world.nowMs();
    this.#world.unary(at, `${service}LeaseTimeToLive`, LeaseTimeToLiveRequest.encode({ ID: id }), (end) => {
      if ("message" in end && LeaseTimeToLiveResponse.decode(end.message).TTL >= 0n)
        this.#book.seenAlive(id, askedAtMs);
    });
  }
}
