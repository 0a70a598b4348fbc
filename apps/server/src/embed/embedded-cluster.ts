import { performance } from "node:perf_hooks";
import { withCode } from "@quorate/common/internal";
import { quorumSize } from "@quorate/core/contract";
import type { Cluster, ClusterMember } from "./api.js";
import type { EmbeddedMember } from "./embedded-member.js";
import { setTimeout } from "./real-timers.js";

const defaultLeaderTimeoutMs = 30_000;
const leaderPollMs = 10;

export class EmbeddedCluster implements Cluster {
  readonly members: readonly EmbeddedMember[];
  readonly endpoints: string[];
  readonly #isolated = new Set<EmbeddedMember>();
  /** Set by the first `stop`, and resolves when all members have stopped. */
  #stopped: Promise<void> | undefined;

  constructor(members: readonly EmbeddedMember[]) {
    this.members = members;
    this.endpoints = members.flatMap(({ endpoints }) => endpoints);
  }

  async leader({
    timeoutMs = defaultLeaderTimeoutMs,
  }: {
    timeoutMs?: number | undefined;
  } = {}): Promise<ClusterMember> {
    const deadlineMs = performance.now() + timeoutMs;
    while (this.#stopped === undefined) {
      const leader = await this.#agreedLeader();
      if (leader !== undefined) return leader;
      if (performance.now() >= deadlineMs) {
        const connected = `${this.#connected().length} of ${this.members.length} members are running and not isolated`;
        throw withCode("cluster/no-leader", new Error(`the cluster has no leader after ${timeoutMs} ms: ${connected}`));
      }
      await new Promise((resolve) => setTimeout(resolve, leaderPollMs));
    }
    throw withCode("cluster/no-leader", new Error("the cluster has no leader: it is stopped"));
  }

  async isolate(which: number | ClusterMember): Promise<void> {
    const member = this.members.find((one) => one === which || one.index === which);
    if (member === undefined) {
      throw withCode(
        "argument/out-of-range",
        new RangeError(`isolate() takes a member of this cluster or an index from 0 to ${this.members.length - 1}`),
      );
    }
    this.#isolated.add(member);
    await this.#partition();
  }

  async heal(): Promise<void> {
    this.#isolated.clear();
    await this.#partition();
  }

  stop(): Promise<void> {
    this.#stopped ??= (async () => {
      // Isolate all members first, so that the leader does not wait to transfer leadership to one that is stopping too.
      for (const member of this.members) this.#isolated.add(member);
      await this.#partition();
      await Promise.all(this.members.map((member) => member.stop()));
    })();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #partition(): Promise<void> {
    const isCut = (a: EmbeddedMember, b: EmbeddedMember): boolean =>
      a !== b && (this.#isolated.has(a) || this.#isolated.has(b));
    await Promise.all(
      this.members.map((member) =>
        // Each member gets the peer URLs that it must not reach, which simulates a network partition.
        member.partition(this.members.filter((other) => isCut(member, other)).flatMap(({ peerUrls }) => peerUrls)),
      ),
    );
  }

  #connected(): EmbeddedMember[] {
    return this.members.filter((member) => member.isRunning && !this.#isolated.has(member));
  }

  async #agreedLeader(): Promise<EmbeddedMember | undefined> {
    const connected = this.#connected();
    const views = await Promise.all(connected.map((member) => member.raftView()));
    return connected.find(({ id }) =>
      views.every((view) => view?.leader === id && views.length >= quorumSize(view.voters)),
    );
  }
}
