// A cluster and its model: sends requests to the one, and compares the responses with the other.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { LimitedCluster, Member } from "../limited-cluster.ts";
import { Client, type Protocol, Rejection } from "./client.ts";
import { Model } from "./model.ts";
import { differenceOf, type Expected, type Outline, revisionOf } from "./outline.ts";
import { encodeRequest, type Request } from "./requests.ts";
import type { Shape } from "./shapes.ts";

export type Role = "leader" | "follower" | "other follower";
export const roles: readonly Role[] = ["leader", "follower", "other follower"];

/** Checks by title, in the order in which they run. */
export type Checks = Record<string, () => Promise<unknown>>;

const resourceExhausted = 8;

export function assertMatches(actual: Outline, expected: Expected, what: string): void {
  const fault = differenceOf(actual, expected);
  if (fault !== undefined) assert.fail(`${what}: ${fault}`);
}

/** Like `Promise.all`, but leaves nothing running when one part fails. */
export async function together<T>(parts: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(parts);
  return Promise.all(parts);
}

export class Session {
  readonly cluster: LimitedCluster;
  readonly shape: Shape;
  readonly model: Model;
  /** The refusals that were permitted. */
  readonly refusals: string[] = [];
  /** A load has begun and not succeeded, so keys that later checks need may be missing. */
  isLoading = false;
  /** Only a hang takes this long. */
  readonly #timeoutMs: number;
  readonly #clients: ReadonlyMap<Member, Client>;
  /** In the order of `roles`. */
  #members: readonly Member[];
  #term = 0;
  #turns = 0;
  #stamps = 0;

  constructor(cluster: LimitedCluster, shape: Shape, timeoutMs: number) {
    this.cluster = cluster;
    this.shape = shape;
    this.model = new Model(shape);
    this.#timeoutMs = timeoutMs;
    this.#members = cluster.members;
    this.#clients = new Map(cluster.members.map((member) => [member, new Client(member.clientPort, timeoutMs)]));
  }

  member(role: Role): Member {
    return this.#members[roles.indexOf(role)] as Member;
  }

  client(role: Role): Client {
    return this.#clients.get(this.member(role)) as Client;
  }

  /** Each role in turn. */
  nextRole(): Role {
    return roles[this.#turns++ % roles.length] as Role;
  }

  /** Names a value that no put has had. */
  nextStamp(): number {
    return ++this.#stamps;
  }

  /** Sends a request and compares the response. The model executes only a request that succeeds. */
  async send(role: Role, request: Request, protocol: Protocol = "gRPC"): Promise<void> {
    const { method, message } = encodeRequest(this.shape, request);
    const what = `${JSON.stringify(request).slice(0, 200)} by ${protocol} at the ${role}`;
    const response = await this.client(role)
      .unary(method, message, protocol)
      .catch((error: Error) => {
        error.message = `${what}: ${error.message}`;
        throw error;
      });
    assertMatches(response, this.model.execute(request), what);
  }

  /** Sends a read to the leader and a follower at once. */
  async read(request: Request): Promise<void> {
    await together([this.send("leader", request), this.send("follower", request)]);
  }

  /** Accepts ResourceExhausted in place of a response. */
  async orRefused(work: Promise<unknown>): Promise<void> {
    try {
      await work;
    } catch (error) {
      if (!(error instanceof Rejection) || error.code !== resourceExhausted) throw error;
      if (error.message.includes("too many requests")) throw error;
      this.refusals.push(error.message);
    }
  }

  status(role: Role): Promise<Outline> {
    return this.client(role).unary("Maintenance/Status");
  }

  async until(what: string, isDone: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + this.#timeoutMs;
    while (!(await isDone())) {
      assert.ok(performance.now() < deadlineMs, `timed out waiting until ${what}`);
      await sleep(10);
    }
  }

  /** Starts the members that do not run, and assigns the roles anew. */
  async start(members = this.cluster.members.filter(({ isRunning }) => !isRunning)): Promise<void> {
    await this.cluster.start(members);
    await this.findLeader();
  }

  async findLeader(): Promise<void> {
    await this.until("there is a leader", async () => {
      const statuses = await together(roles.map((role) => this.status(role)));
      const at = statuses.findIndex(({ header, leader }) => (header as Outline).member_id === leader);
      if (at < 0 || new Set(statuses.map(({ raftTerm }) => raftTerm)).size > 1) return false;
      this.#members = [...this.#members.slice(at), ...this.#members.slice(0, at)];
      this.#term = Number(statuses[at]?.raftTerm);
      return true;
    });
  }

  /** Waits until all members have applied what is committed. It has to be what the model has. */
  async settle(): Promise<void> {
    const committed = Number((await this.status("leader")).raftIndex);
    for (const role of roles) {
      await this.until(`the ${role} has applied the log`, async () => {
        const status = await this.status(role);
        return Number(status.raftAppliedIndex) >= committed && revisionOf(status) >= this.model.revision;
      });
      assert.equal(revisionOf(await this.status(role)), this.model.revision, `the revision of the ${role}`);
    }
  }

  async assertSameLeader(): Promise<void> {
    for (const role of roles) assert.equal((await this.status(role)).raftTerm, this.#term, "there was an election");
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }
}
