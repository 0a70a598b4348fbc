import { signal } from "@preact/signals";
import {
  callMember,
  isLeaderless,
  MaybeDone,
  NoAnswer,
  noLeader,
  Refusal,
  streamMember,
  unauthenticated,
  unavailable,
} from "./gateway.js";
import { byName } from "./member-order.js";
import type { WireMember } from "./messages.js";

/** A member as the page knows it. */
export type Member = Readonly<{
  /** A number of 64 bits, in decimal, as the gateway writes it. */
  id: string;
  name: string;
  peerUrls: readonly string[];
  clientUrls: readonly string[];
  isLearner: boolean;
}>;

/** How things stand between this page and the cluster. */
export type Link =
  | Readonly<{ kind: "connected" }>
  /** The member that was asked so far is gone, and another one has taken its place. */
  | Readonly<{ kind: "moved"; from: string; to: string }>
  | Readonly<{ kind: "lost"; sinceMs: number }>;

/** Whether a request can be sent once more when nobody knows if it was carried out. */
export type Repeat = "repeatable" | "once";

export type AskOptions = Readonly<{ signal?: AbortSignal; timeoutMs?: number; repeat?: Repeat; isPoll?: boolean }>;

const ownOrigin = "";

/** Which member the page speaks to. When it goes away, the next one that answers takes its place. */
export class Connection {
  readonly link = signal<Link>({ kind: "connected" });
  readonly origin = signal(ownOrigin);
  readonly members = signal<readonly Member[]>([]);
  /** The member behind the page's own origin: its URL may have another name than the page's. */
  readonly home = signal<string | undefined>(undefined);
  /** Set when a member does not take the token any more. */
  readonly needsLogin = signal(false);
  token: string | undefined;

  /** Where a member is asked, or undefined when it has told no URL. */
  originOf(member: Member): string | undefined {
    if (member.id === this.home.value) return ownOrigin;
    return member.clientUrls[0]?.replace(/\/+$/, "");
  }

  /**
   * Asks the present member, and the others when it does not answer. What may be done only once is sent to the present one alone.
   * @throws Refusal, NoAnswer, MaybeDone
   */
  async ask<Answer>(path: string, request: unknown, options: AskOptions = {}): Promise<Answer> {
    let failure: unknown;
    for (const origin of this.#origins()) {
      try {
        const answer = await this.askAt<Answer>(origin, path, request, options);
        this.#answered(origin);
        return answer;
      } catch (error) {
        failure = error;
        const isElsewhere = error instanceof NoAnswer || (error instanceof Refusal && error.code === unavailable);
        if (!isElsewhere || options.repeat === "once") {
          if (error instanceof Refusal) this.#answered(origin);
          throw this.#seen(error);
        }
      }
    }
    if (failure instanceof NoAnswer && this.link.value.kind !== "lost") {
      this.link.value = { kind: "lost", sinceMs: Date.now() };
    }
    throw failure;
  }

  /**
   * Exchanges a password for a token. That needs a quorum, and times out without one.
   * @throws as `ask`; the refusal "no leader" when /health gives that as the reason for a timeout.
   */
  async authenticate(name: string, password: string): Promise<string> {
    try {
      return (await this.ask<{ token: string }>("auth/authenticate", { name, password })).token;
    } catch (error) {
      if (error instanceof Refusal && error.code !== unavailable) throw error;
      throw (await isLeaderless(this.origin.value)) ? new Refusal(unavailable, noLeader) : error;
    }
  }

  /** Asks one member and no other. @throws as `ask`. */
  async askAt<Answer>(origin: string, path: string, request: unknown, options: AskOptions = {}): Promise<Answer> {
    const { repeat, ...rest } = options;
    try {
      return await callMember<Answer>(origin, path, request, { ...rest, token: this.token });
    } catch (error) {
      throw repeat === "once" && error instanceof NoAnswer ? new MaybeDone(error.message) : error;
    }
  }

  /** A stream from the present member. It ends with the member; the caller asks again. */
  async *stream<Answer>(path: string, request: unknown, stop: AbortSignal): AsyncGenerator<Answer> {
    try {
      yield* streamMember<Answer>(this.origin.value, path, request, { token: this.token, signal: stop });
    } catch (error) {
      throw this.#seen(error);
    }
  }

  learn(members: readonly WireMember[]): void {
    this.members.value = members.toSorted(byName).map((one) => ({
      id: one.ID,
      name: one.name ?? "",
      peerUrls: one.peerURLs ?? [],
      clientUrls: one.clientURLs ?? [],
      isLearner: one.isLearner === true,
    }));
  }

  /** What people call the member at an origin. */
  nameOf(origin: string): string {
    const member = this.members.value.find((one) => this.originOf(one) === origin);
    return member === undefined || member.name === "" ? origin || location.host : member.name;
  }

  #origins(): readonly string[] {
    const others = this.members.value
      .filter(({ isLearner }) => !isLearner)
      .map((member) => this.originOf(member))
      .filter((origin) => origin !== undefined);
    return [...new Set([this.origin.value, ownOrigin, ...others])];
  }

  #answered(origin: string): void {
    const before = this.origin.value;
    if (origin !== before) {
      this.link.value = { kind: "moved", from: this.nameOf(before), to: this.nameOf(origin) };
      this.origin.value = origin;
    } else if (this.link.value.kind === "lost") this.link.value = { kind: "connected" };
  }

  #seen(error: unknown): unknown {
    if (!(error instanceof Refusal)) return error;
    const isNobody = error.message === "etcdserver: user name is empty";
    if (isNobody || error.code === unauthenticated) this.needsLogin.value = true;
    return error;
  }
}
