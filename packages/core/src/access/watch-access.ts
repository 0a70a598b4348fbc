import type { Identity } from "@quorate/auth";
import type { SpanContext } from "@quorate/common";
import type { KeyRange } from "@quorate/mvcc";
import { checkPermission, type Fault, rejectionOf, type MemberState, publicError } from "@quorate/state-machine";
import { Code } from "@quorate/transport";
import type { Caller } from "../contract/core-link.js";
import { ifSampled } from "../tracing/sampled.js";
import type { Access } from "./access.js";

const outdatedTokensMax = 1024;

type State = Pick<MemberState, "auth" | "authSpans">;

/** Checks the permissions of watchers, when they are created and whenever permissions change. */
export class WatchAccess {
  readonly #state: State;
  readonly #auth: MemberState["auth"];
  readonly #access: Access;
  /** The auth revision against which the watchers were last checked. */
  #checkedRevision: number;
  #wasEnabled: boolean;
  /** Tokens that were already outdated when a stream was opened with them. */
  readonly #outdatedTokens = new Set<string | undefined>();

  constructor(state: State, access: Access) {
    const { auth } = state;
    this.#state = state;
    this.#auth = auth;
    this.#access = access;
    this.#checkedRevision = auth.revision;
    this.#wasEnabled = auth.isEnabled;
  }

  /** Checks that the caller may watch a range. @returns the watcher's user, or etcd's message for the rejection. */
  authorizeWatcher(
    caller: Caller,
    range: KeyRange,
    stream?: SpanContext,
  ): { user: string | undefined } | { rejection: string } {
    if (!this.#auth.isEnabled) return { user: undefined };
    const trace = ifSampled(stream);
    const identified = this.#access.identify(caller, trace);
    if ("fault" in identified) return { rejection: reasonOf(identified.fault) };
    const fault = checkPermission(this.#state, { identity: identified.identity, trace }, findReadRejection, range);
    return fault === undefined ? { user: identified.identity?.user } : { rejection: reasonOf(fault) };
  }

  /**
   * Called when a stream is opened. @returns a check that is true once its credentials are invalid and another login
   * would help.
   */
  loginCheck(caller: Caller): (() => boolean) | undefined {
    const auth = this.#auth;
    if (!auth.issuesTokens) return undefined;
    if (!auth.isEnabled) return () => this.hasInvalidCredentials(caller);
    // A client that connects without valid credentials would reconnect endlessly.
    const identity = this.#identityOf(caller);
    if (identity === undefined || (this.hasInvalidCredentials(caller) && !this.#takeRetry(caller))) return undefined;
    const passwordHash = auth.user(identity.user)?.passwordHash;
    if (passwordHash === undefined) return undefined;
    return () => this.hasInvalidCredentials(caller) && auth.user(identity.user)?.passwordHash === passwordHash;
  }

  /** Whether a caller's credentials are missing, invalid or outdated, regardless of its permissions. */
  hasInvalidCredentials(caller: Caller): boolean {
    if (!this.#auth.isEnabled) return false;
    const identity = this.#identityOf(caller);
    return identity === undefined || identity.revision < this.#auth.revision;
  }

  /**
   * A JWT is outdated if permissions change between the login and its use, so each token gets one more login. @returns
   * false if this token has had it.
   */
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

  /** Whether permissions may have changed since the last call. */
  hasChanged(): boolean {
    const { revision, isEnabled } = this.#auth;
    if (revision === this.#checkedRevision && isEnabled === this.#wasEnabled) return false;
    this.#checkedRevision = revision;
    this.#wasEnabled = isEnabled;
    return true;
  }

  /**
   * Returns the reason for which a watcher must be cancelled, if any. Its token is not checked again, because that may
   * expire while the watcher is open.
   * @param user the user who created it, if authentication was enabled then.
   */
  findRevocationReason(caller: Caller, user: string | undefined, range: KeyRange): string | undefined {
    if (!this.#auth.isEnabled) return undefined;
    if (user === undefined) {
      const watcher = this.authorizeWatcher(caller, range);
      return "rejection" in watcher ? watcher.rejection : undefined;
    }
    const fault = rejectionOf(this.#auth.authorize({ user, revision: this.#auth.revision }, "read", range));
    return fault === undefined ? undefined : reasonOf(fault);
  }
}

function findReadRejection({ auth }: State, identity: Identity | undefined, range: KeyRange): Fault | undefined {
  return rejectionOf(auth.authorize(identity, "read", range));
}

/** Formats an error as Go's gRPC library does, because etcd puts that text into `cancel_reason`. */
function reasonOf(fault: Fault): string {
  const { status, message } = publicError(fault);
  const name = Object.entries(Code).find(([, code]) => code === status)?.[0];
  return `rpc error: code = ${name} desc = ${message}`;
}
