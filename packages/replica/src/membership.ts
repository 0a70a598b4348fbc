import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import type { PeerReport } from "./peers.js";
import { ReplicaError } from "./replica-error.js";
import type { Requests } from "./requests.js";
import { currentMembers, type MemberRecord, type MemberListChange, votersIn } from "./member-list.js";

type Signal = AbortSignal | undefined;

/** How long a reachable new member may take to catch up. */
const catchUpMs = 3_600_000;

/**
 * Implements `addMember` and `removeMember`. The checks here protect availability; `changeMemberList` validates each change
 * again at apply.
 */
export class Membership {
  readonly #context: Context;
  readonly #driver: Driver;
  readonly #requests: Requests;

  constructor(context: Context, driver: Driver, requests: Requests) {
    this.#context = context;
    this.#driver = driver;
    this.#requests = requests;
  }

  async add(name: string, address: string, signal: Signal): Promise<void> {
    const existing = await this.#find(name, signal);
    if (existing !== undefined && existing.address !== address) {
      throw membershipRejected(`"${name}" is already a member at ${existing.address}; remove it first`);
    }
    await this.#driver.peers.withJoiningPeer(name, address, async () => {
      // `cluster` is the ID of the cluster whose data the process has. It is undefined while its directory is empty.
      const { id, cluster } = await this.#pollUntilReachable(name, signal);
      if (existing === undefined && cluster !== undefined) {
        throw membershipRejected(
          `"${name}" already has data; start it with an empty directory, and list the others in its members`,
        );
      }
      if (existing !== undefined && existing.id !== id) {
        throw membershipRejected(`"${name}" is already a member with other data; remove it first`);
      }
      if (existing?.role === "voter") return;
      if (existing === undefined) await this.#change({ kind: "add", id, name, address }, signal);
      try {
        await this.#catchUp(name, id, signal);
        await this.#change({ kind: "promote", id }, signal);
      } catch (cause) {
        if (!(cause instanceof ReplicaError) || cause.code === "replica/membership-refused") throw cause;
        const message = `"${name}" may remain a learner; repeat addMember, or call removeMember`;
        throw new ReplicaError(cause.code, message, { outcome: "unknown", cause });
      }
    });
  }

  async remove(name: string, signal: Signal): Promise<void> {
    const record = await this.#find(name, signal);
    if (record === undefined) throw membershipRejected(`"${name}" is not a member`);
    const remaining = votersIn(this.#driver.applier.roster).filter(({ id }) => id !== record.id);
    if (record.role === "voter" && remaining.length > 0) {
      const isUp = async ({ name, id }: MemberRecord): Promise<boolean> => {
        const report = await this.#driver.peers.requestReport(name);
        return typeof report !== "string" && report.id === id;
      };
      const up = (await Promise.all(remaining.map(isUp))).filter(Boolean).length;
      if (2 * up <= remaining.length) {
        throw membershipRejected(`without "${name}", only ${up} of ${remaining.length} voters would be reachable`);
      }
    }
    try {
      await this.#change({ kind: "remove", id: record.id }, signal);
    } catch (error) {
      // A member can learn of its removal from its peers before it has applied the entry.
      const isSelf = name === this.#context.settings.name;
      if (!(isSelf && error instanceof ReplicaError && error.code === "replica/removed")) throw error;
    }
  }

  /** The member's record, by a linearizable read. */
  #find(name: string, signal: Signal): Promise<MemberRecord | undefined> {
    const query = () => currentMembers(this.#driver.applier.roster).find((record) => record.name === name);
    return this.#driver.read(query, signal);
  }

  async #change(change: MemberListChange, signal: Signal): Promise<void> {
    await this.#driver.propose(
      { payload: jsonCodec.encode(change), isMembershipChange: true, trace: undefined },
      signal,
    );
    // If this member caught up from a snapshot, it never saw the entry's result, so check the member list.
    const role = this.#driver.applier.roster.find(({ id }) => id === change.id)?.role ?? "removed";
    if ((role === "removed") !== (change.kind === "remove"))
      throw membershipRejected("another membership change came first");
  }

  /** Waits until the learner has applied what this member had applied one poll earlier. */
  async #catchUp(name: string, id: string, signal: Signal): Promise<void> {
    const { applier } = this.#driver;
    const { clock } = this.#context.ports;
    for (const endMs = clock.monotonicMs() + catchUpMs; clock.monotonicMs() < endMs;) {
      const target = applier.applied.index;
      const report = await this.#pollUntilReachable(name, signal);
      if (report.id !== id) throw membershipRejected(`"${name}" has lost its data; remove it, and add it again`);
      if (report.applied >= target) return;
      if (!currentMembers(applier.roster).some((record) => record.id === id))
        throw membershipRejected(`"${name}" was removed`);
    }
    throw new ReplicaError("replica/timeout", "it has not caught up within an hour");
  }

  /** Requests the named process's status report at every tick, until it responds or the request ends. */
  #pollUntilReachable(name: string, signal: Signal): Promise<PeerReport> {
    const { ports, settings } = this.#context;
    return this.#requests.open(0, signal, (request) => {
      const poll = (): void => {
        const timer = ports.clock.after(settings.tickMs, async () => {
          const report = await this.#driver.peers.requestReport(name);
          if (typeof report !== "string") return this.#requests.resolve(request, report);
          // The string says why the process is unreachable. A timeout error will quote it.
          request.problem = report;
          if (this.#requests.isOpen(request)) poll();
        });
        request.onEnd = () => timer.cancel();
      };
      poll();
    });
  }
}

function membershipRejected(message: string): ReplicaError {
  return new ReplicaError("replica/membership-refused", message);
}
