import type { Identity } from "@quorate/auth";
import type { SpanContext } from "@quorate/common";
import type { KeyRange } from "@quorate/mvcc";
import { checkPermission, type Fault, faultOf, type MemberState, publicError } from "@quorate/state-machine";
import { Code } from "@quorate/transport";
import type { Caller } from "../contract/core-link.js";
import { ifSampled } from "../tracing/sampled.js";
import type { Access } from "./access.js";

const outdatedTokensMax = 1024;

type State = Pick<MemberState, "auth" | "authSpans">;

/** Who may watch which keys: when a watcher is made, and as long as it lives. */
export class WatchAccess {
  readonly #state: State;
  readonly #auth: MemberState["auth"];
  readonly #access: Access;
  /** What the watchers were last held against. */
  #seenRevision: number;
  #wasEnabled: boolean;
  /** Tokens that were already outdated when a stream was opened with them. */
  readonly #outdatedTokens = new Set<string | undefined>();

  constructor(state: State, access: Access) {
    const { auth } = state;
    this.#state = state;
    this.#auth = auth;
    this.#access = access;
    this.#seenRevision = auth.revision;
    this.#wasEnabled = auth.isEnabled;
  }

  /**
   * May this caller watch these keys?
   * @returns for whom the watcher is made, or the reason for its end in etcd's words.
   */
  findWatcher(
    caller: Caller,
    range: KeyRange,
    stream?: SpanContext,
  ): { user: string | undefined } | { refusal: string } {
    if (!this.#auth.isEnabled) return { user: undefined };
    const trace = ifSampled(stream);
    const identified = this.#access.identify(caller, trace);
    if ("fault" in identified) return { refusal: reasonOf(identified.fault) };
    const fault = checkPermission(this.#state, { identity: identified.identity, trace }, findReadRefusal, range);
    return fault === undefined ? { user: identified.identity?.user } : { refusal: reasonOf(fault) };
  }

  /**
   * For a stream that is opened now.
   * @returns a check that is true once its credentials are no longer valid, and another login would help.
   */
  loginCheck(caller: Caller): (() => boolean) | undefined {
    const auth = this.#auth;
    if (!auth.issuesTokens) return undefined;
    if (!auth.isEnabled) return () => this.isRefused(caller);
    // A client that comes without valid credentials would do so again and again.
    const identity = this.#identityOf(caller);
    if (identity === undefined || (this.isRefused(caller) && !this.#takeRetry(caller))) return undefined;
    const passwordHash = auth.user(identity.user)?.passwordHash;
    if (passwordHash === undefined) return undefined;
    return () => this.isRefused(caller) && auth.user(identity.user)?.passwordHash === passwordHash;
  }

  /** Whether a caller is refused for its credentials, whatever its permissions are. */
  isRefused(caller: Caller): boolean {
    if (!this.#auth.isEnabled) return false;
    const identity = this.#identityOf(caller);
    return identity === undefined || identity.revision < this.#auth.revision;
  }

  /** A JWT can be outdated on its way from the login, so each gets one retry. */
  #takeRetry({ token }: Caller): boolean {
    if (this.#outdatedTokens.has(token)) return false;
    if (this.#outdatedTokens.size === outdatedTokensMax) this.#outdatedTokens.clear();
    this.#outdatedTokens.add(token);
    return true;
  }

  #identityOf(caller: Caller): Identity | undefined {
    const identified = this.#access.identify(caller);
    return "fault" in identified ? undefined : identified.identity;
  }

  /** True once for each time that rights may have changed. */
  hasChanged(): boolean {
    const { revision, isEnabled } = this.#auth;
    if (revision === this.#seenRevision && isEnabled === this.#wasEnabled) return false;
    this.#seenRevision = revision;
    this.#wasEnabled = isEnabled;
    return true;
  }

  /**
   * Why a watcher may not go on, or undefined. Its token does not matter any more: it may well have
   * ended while the watcher was open.
   * @param user whom it was made for, if authorization was on then.
   */
  findLoss(caller: Caller, user: string | undefined, range: KeyRange): string | undefined {
    if (!this.#auth.isEnabled) return undefined;
    if (user === undefined) {
      const watcher = this.findWatcher(caller, range);
      return "refusal" in watcher ? watcher.refusal : undefined;
    }
    const fault = faultOf(this.#auth.authorize({ user, revision: this.#auth.revision }, "read", range));
    return fault === undefined ? undefined : reasonOf(fault);
  }
}

function findReadRefusal({ auth }: State, identity: Identity | undefined, range: KeyRange): Fault | undefined {
  return faultOf(auth.authorize(identity, "read", range));
}

/** A status as Go's gRPC library writes it: etcd puts that into the answer. */
function reasonOf(fault: Fault): string {
  const { status, message } = publicError(fault);
  const name = Object.entries(Code).find(([, code]) => code === status)?.[0];
  return `rpc error: code = ${name} desc = ${message}`;
}
