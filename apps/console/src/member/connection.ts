import { signal } from "@preact/signals";
import {
  callMember,
  isTransient,
  MaybeDone,
  NoAnswer,
  needsToken,
  noLeader,
  probeMember,
  Refusal,
  refusesCertificate,
  streamMember,
  Unanswered,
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
  /** The member that was asked so far is gone, and another one has taken its place. Both are origins. */
  | Readonly<{ kind: "moved"; from: string; to: string }>
  | Readonly<{ kind: "lost"; sinceMs: number }>;

/** Whether a request can be sent once more when nobody knows if it was carried out. */
export type Repeat = "repeatable" | "once";

export type AskOptions = Readonly<{
  signal?: AbortSignal | undefined;
  timeoutMs?: number;
  repeat?: Repeat;
  isPoll?: boolean;
  /** Another token than that of the login, or null for none. A refusal then says nothing about the login. */
  token?: string | null;
}>;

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
  /** Set while the members refuse the browser's client certificate. */
  readonly needsCertificate = signal(false);
  /** Origins that the page's security policy has refused. It lists the members that were known when the page was loaded. */
  readonly blockedOrigins = signal<ReadonlySet<string>>(new Set());
  readonly token = signal<string | undefined>(undefined);

  /** Where a member is asked, or undefined when it has told no URL. */
  originOf(member: Member): string | undefined {
    if (member.id === this.home.value) return ownOrigin;
    return member.clientUrls[0]?.replace(/\/+$/, "");
  }

  /**
   * Asks the present member, and the others when it does not answer. What may be done only once is sent to the present one alone.
   * @throws Refusal, NoAnswer, Unanswered, MaybeDone
   */
  async ask<Answer>(path: string, request: unknown, options: AskOptions = {}): Promise<Answer> {
    // A request stays with the login that has made it, also if it reaches the next member after another login.
    const token = this.#tokenFor(options);
    let failure: unknown;
    const [present = ownOrigin, ...others] = this.#origins();
    for (const origin of [present, ...others]) {
      try {
        const answer = await call<Answer>(origin, path, request, { ...options, token });
        this.#answered(origin);
        this.needsCertificate.value = false;
        return answer;
      } catch (error) {
        // A member that has restarted refuses the token. That is worth a new login only if the present member is gone.
        if (origin !== present && needsToken(error) && (await probeMember(present)) !== "silent") continue;
        if (!(failure instanceof Refusal)) failure = error;
        if (!isTransient(error) || options.repeat === "once") {
          if (error instanceof Refusal) this.#answered(origin);
          if (options.token === undefined) this.#noteRefusal(error, token);
          throw error;
        }
      }
    }
    throw await this.#causeOf(failure);
  }

  /**
   * Exchanges a password for a token. That needs a quorum.
   * @throws as `ask`
   */
  async authenticate(name: string, password: string): Promise<string> {
    return (await this.ask<{ token: string }>("auth/authenticate", { name, password }, { token: null })).token;
  }

  /**
   * Asks one member and no other. A member that has restarted refuses a token that the others still accept, so only what the user
   * has asked for leads to a new login, and a poll does not.
   * @throws Refusal, NoAnswer, MaybeDone
   */
  async askAt<Answer>(origin: string, path: string, request: unknown, options: AskOptions = {}): Promise<Answer> {
    const token = this.#tokenFor(options);
    try {
      return await call<Answer>(origin, path, request, { ...options, token });
    } catch (error) {
      if (options.isPoll !== true) this.#noteRefusal(error, token);
      throw error;
    }
  }

  /**
   * A stream from the present member. It fails when the page switches to another member, because a frozen one never closes its
   * connections. The caller then asks again.
   */
  async *stream<Answer>(path: string, requests: readonly unknown[], stop: AbortSignal): AsyncGenerator<Answer> {
    const [origin, token] = [this.origin.peek(), this.token.peek()];
    const left = new AbortController();
    const unsubscribe = this.origin.subscribe((now) => {
      if (now !== origin) left.abort(new Unanswered("the console has switched to another member"));
    });
    try {
      yield* streamMember<Answer>(origin, path, requests, { token, signal: AbortSignal.any([stop, left.signal]) });
    } catch (error) {
      this.#noteRefusal(error, token);
      throw error;
    } finally {
      unsubscribe();
    }
  }

  /** A member works again, so the page stops saying that it does not. */
  noteRecovery(origin: string | undefined): void {
    const link = this.link.value;
    if (link.kind === "moved" && link.from === origin) this.link.value = { kind: "connected" };
  }

  noteBlocked(url: string): void {
    const origin = this.members.value.map((one) => this.originOf(one)).find((one) => one && url.startsWith(`${one}/`));
    if (origin !== undefined) this.blockedOrigins.value = new Set(this.blockedOrigins.value).add(origin);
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
      this.link.value = { kind: "moved", from: before, to: origin };
      this.origin.value = origin;
    } else if (this.link.value.kind === "lost") this.link.value = { kind: "connected" };
  }

  #tokenFor({ token }: AskOptions): string | undefined {
    return token === undefined ? this.token.peek() : (token ?? undefined);
  }

  #noteRefusal(error: unknown, token: string | undefined): void {
    if (refusesCertificate(error)) this.needsCertificate.value = true;
    // The refusal of an earlier token may arrive after a new login.
    if (needsToken(error) && token === this.token.peek()) this.needsLogin.value = true;
  }

  /** Without a quorum a request waits until it times out, which alone looks like a member that is gone. */
  async #causeOf(failure: unknown): Promise<unknown> {
    const states = await Promise.all(this.#origins().map(probeMember));
    if (states.includes("leaderless") && !states.includes("responding")) return new Refusal(unavailable, noLeader);
    if (failure instanceof Refusal) return failure;
    if (states.includes("responding")) return new Unanswered();
    if (this.link.value.kind !== "lost") this.link.value = { kind: "lost", sinceMs: Date.now() };
    return failure;
  }
}

async function call<Answer>(
  origin: string,
  path: string,
  request: unknown,
  options: Omit<AskOptions, "token"> & { token: string | undefined },
): Promise<Answer> {
  try {
    return await callMember<Answer>(origin, path, request, options);
  } catch (error) {
    throw options.repeat === "once" && error instanceof NoAnswer ? new MaybeDone(error.message) : error;
  }
}
