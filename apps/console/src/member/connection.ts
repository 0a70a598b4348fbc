import { signal } from "@preact/signals";
import {
  callMember,
  isTransient,
  UnknownOutcomeError,
  NoResponseError,
  needsToken,
  noLeader,
  probeMember,
  RejectionError,
  rejectsCertificate,
  streamMember,
  RequestUnansweredError,
  unavailable,
} from "./gateway.js";
import { byName } from "./member-order.js";
import type { WireMember } from "./messages.js";

/** An entry of the cluster's member list. */
export type Member = Readonly<{
  /** A 64-bit integer in decimal, as the JSON gateway writes it. */
  id: string;
  name: string;
  peerUrls: readonly string[];
  clientUrls: readonly string[];
  isLearner: boolean;
}>;

/** The state of the console's connection to the cluster. */
export type ConnectionState =
  | Readonly<{ kind: "connected" }>
  /** The console has failed over to another member. `from` and `to` are HTTP origins. */
  | Readonly<{ kind: "moved"; from: string; to: string }>
  | Readonly<{ kind: "lost"; sinceMs: number }>;

/** Whether a request may be retried when its outcome is unknown. */
export type RetryPolicy = "repeatable" | "once";

export type RequestOptions = Readonly<{
  signal?: AbortSignal | undefined;
  timeoutMs?: number;
  repeat?: RetryPolicy;
  /** Called before the request is sent to another member, because the failed attempt may have been applied. */
  onRetry?: () => void;
  /** Marks a periodic background request, as opposed to one that the user has caused. */
  isPoll?: boolean;
  /** Overrides the login's token, or sends none if null. An authentication error then does not end the login. */
  token?: string | null;
}>;

/** The empty origin makes URLs relative, and so stands for the member that served the page. */
const ownOrigin = "";

/**
 * Sends requests to the current member, and fails over to the next one that responds. Members are identified by HTTP
 * origin.
 */
export class Connection {
  readonly state = signal<ConnectionState>({ kind: "connected" });
  /** The origin of the current member, to which requests go first. */
  readonly origin = signal(ownOrigin);
  readonly members = signal<readonly Member[]>([]);
  /** The ID of the member that served the page. Its advertised URL may differ from the page's origin. */
  readonly servingMemberId = signal<string | undefined>(undefined);
  /** Set when a member rejects the token. */
  readonly needsLogin = signal(false);
  /** Set while the members refuse the browser's client certificate. */
  readonly needsCertificate = signal(false);
  /**
   * Origins that the Content Security Policy has blocked. It allows only the members that were known when the page was
   * loaded.
   */
  readonly blockedOrigins = signal<ReadonlySet<string>>(new Set());
  readonly token = signal<string | undefined>(undefined);

  /** The origin at which a member is reached, or undefined if it advertises no client URL. */
  originOf(member: Member): string | undefined {
    if (member.id === this.servingMemberId.value) return ownOrigin;
    return member.clientUrls[0]?.replace(/\/+$/, "");
  }

  /**
   * Sends a request to the current member, and to the others if it does not respond. With `repeat: "once"` there is no
   * failover.
   * @throws RejectionError, NoResponseError, RequestUnansweredError, UnknownOutcomeError
   */
  async call<Response>(path: string, request: unknown, options: RequestOptions = {}): Promise<Response> {
    // Capture the token now, so that a retry uses the original login even if the user has changed meanwhile.
    const token = this.#tokenFor(options);
    let failure: unknown;
    const [currentOrigin = ownOrigin, ...others] = this.#origins();
    for (const origin of [currentOrigin, ...others]) {
      if (origin !== currentOrigin) options.onRetry?.();
      try {
        const response = await callOrigin<Response>(origin, path, request, { ...options, token });
        this.#recordResponse(origin);
        this.needsCertificate.value = false;
        return response;
      } catch (error) {
        // A restarted member rejects the token. Require a new login for that only if the current member is down.
        if (origin !== currentOrigin && needsToken(error) && (await probeMember(currentOrigin)) !== "silent") continue;
        if (!(failure instanceof RejectionError)) failure = error;
        if (!isTransient(error) || options.repeat === "once") {
          if (error instanceof RejectionError) this.#recordResponse(origin);
          if (options.token === undefined) this.#recordRejection(error, token);
          throw error;
        }
      }
    }
    throw await this.#causeOf(failure);
  }

  /**
   * Exchanges a password for a token. That needs a quorum.
   * @throws as `call`
   */
  async authenticate(name: string, password: string): Promise<string> {
    return (await this.call<{ token: string }>("auth/authenticate", { name, password }, { token: null })).token;
  }

  /**
   * Sends a request to one member, without failover. A restarted member rejects a token that the others still accept,
   * so only a request by the user triggers a new login, and a poll does not.
   * @throws RejectionError, NoResponseError, UnknownOutcomeError
   */
  async callAt<Response>(
    origin: string,
    path: string,
    request: unknown,
    options: RequestOptions = {},
  ): Promise<Response> {
    const token = this.#tokenFor(options);
    try {
      return await callOrigin<Response>(origin, path, request, { ...options, token });
    } catch (error) {
      if (options.isPoll !== true) this.#recordRejection(error, token);
      throw error;
    }
  }

  /**
   * Opens a stream to the current member. It is aborted when the console fails over, because a frozen member never
   * closes its connections. The caller then reopens it.
   */
  async *stream<Response>(path: string, requests: readonly unknown[], stop: AbortSignal): AsyncGenerator<Response> {
    const [origin, token] = [this.origin.peek(), this.token.peek()];
    const failover = new AbortController();
    const unsubscribe = this.origin.subscribe((now) => {
      if (now !== origin) failover.abort(new RequestUnansweredError("the console has switched to another member"));
    });
    try {
      yield* streamMember<Response>(origin, path, requests, {
        token,
        signal: AbortSignal.any([stop, failover.signal]),
      });
    } catch (error) {
      this.#recordRejection(error, token);
      throw error;
    } finally {
      unsubscribe();
    }
  }

  /** Clears the failover notice once the member that failed works again. */
  recordRecovery(origin: string | undefined): void {
    const state = this.state.value;
    if (state.kind === "moved" && state.from === origin) this.state.value = { kind: "connected" };
  }

  /** Adds the origin of a URL that the Content Security Policy has blocked to `blockedOrigins`, if it is a member's. */
  recordBlocked(url: string): void {
    const origin = this.members.value.map((one) => this.originOf(one)).find((one) => one && url.startsWith(`${one}/`));
    if (origin !== undefined) this.blockedOrigins.value = new Set(this.blockedOrigins.value).add(origin);
  }

  setMembers(members: readonly WireMember[]): void {
    this.members.value = members.toSorted(byName).map((one) => ({
      id: one.ID,
      name: one.name ?? "",
      peerUrls: one.peerURLs ?? [],
      clientUrls: one.clientURLs ?? [],
      isLearner: one.isLearner === true,
    }));
  }

  /** The display name of the member at an origin. */
  nameOf(origin: string): string {
    const member = this.members.value.find((one) => this.originOf(one) === origin);
    return member === undefined || member.name === "" ? origin || location.host : member.name;
  }

  /** The origins in failover order: the current one, the page's own, and then those of the other voters. */
  #origins(): readonly string[] {
    const others = this.members.value
      .filter(({ isLearner }) => !isLearner)
      .map((member) => this.originOf(member))
      .filter((origin) => origin !== undefined);
    return [...new Set([this.origin.value, ownOrigin, ...others])];
  }

  #recordResponse(origin: string): void {
    const before = this.origin.value;
    if (origin !== before) {
      this.state.value = { kind: "moved", from: before, to: origin };
      this.origin.value = origin;
    } else if (this.state.value.kind === "lost") this.state.value = { kind: "connected" };
  }

  #tokenFor({ token }: RequestOptions): string | undefined {
    return token === undefined ? this.token.peek() : (token ?? undefined);
  }

  #recordRejection(error: unknown, token: string | undefined): void {
    if (rejectsCertificate(error)) this.needsCertificate.value = true;
    // The rejection of an old token may arrive after a new login.
    if (needsToken(error) && token === this.token.peek()) this.needsLogin.value = true;
  }

  /** Probes all members to explain a failure. Without a quorum a request times out, just as if the member were down. */
  async #causeOf(failure: unknown): Promise<unknown> {
    const states = await Promise.all(this.#origins().map(probeMember));
    if (states.includes("leaderless") && !states.includes("responding"))
      return new RejectionError(unavailable, noLeader);
    if (failure instanceof RejectionError) return failure;
    if (states.includes("responding")) return new RequestUnansweredError();
    if (this.state.value.kind !== "lost") this.state.value = { kind: "lost", sinceMs: Date.now() };
    return failure;
  }
}

async function callOrigin<Response>(
  origin: string,
  path: string,
  request: unknown,
  options: Omit<RequestOptions, "token"> & { token: string | undefined },
): Promise<Response> {
  try {
    return await callMember<Response>(origin, path, request, options);
  } catch (error) {
    throw options.repeat === "once" && error instanceof NoResponseError
      ? new UnknownOutcomeError(error.message)
      : error;
  }
}
