import { AuthError, type AuthRevision, makeNonce } from "@quorate/auth";
import type { Clock, Logger, Random, SpanContext, Timer } from "@quorate/common";
import { AuthUserAddRequest, AuthUserChangePasswordRequest, InternalAuthenticateRequest } from "@quorate/proto";
import {
  encodeEntry,
  EntryField,
  type Fault,
  type MemberState,
  addIdentity,
  publicError,
} from "@quorate/state-machine";
import {
  anonymousCaller,
  type Caller,
  type PasswordChange,
  type ToCore,
  type CoreLink,
} from "../contract/core-link.js";
import type { Limits, PasswordHasher } from "../contract/core-options.js";
import type { PendingRequests, RequestOwner } from "../contract/pending-requests.js";
import type { WaitingRead, ReadIndexQueue } from "../lead/read-index-queue.js";
import type { Flows } from "../schedule/flows.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { ifSampled } from "../tracing/sampled.js";
import type { RequestIds } from "../wire/request-ids.js";
import { FailedLoginLog } from "./failed-login-log.js";
import type { Proposals } from "./proposals.js";
import type { WriteQueue } from "./write-queue.js";

/** The result of applying a login's entry: the encoded response, or an error. */
type LoginOutcome = { response: Uint8Array } | { fault: Fault };

type LoginRequest = Extract<ToCore, { kind: "login" }>;
/** A login in progress. `matchedHash` is the hash that its password was found to match. */
type Login = LoginRequest & {
  matchedHash: string | undefined;
  readonly readIndexWait: WaitingRead;
  /** Fires when the login has waited too long for the cluster. It is absent while the password is compared. */
  timeout: Timer | undefined;
};

type LoginDependencies = Readonly<{
  state: Pick<MemberState, "auth" | "authSpans" | "compatibility">;
  ids: RequestIds;
  readIndexQueue: ReadIndexQueue;
  requests: PendingRequests;
  proposals: Proposals;
  writes: WriteQueue;
  /** Maps a caller to its flow: the requests of one user on one connection, which are scheduled as a unit. */
  flows: Flows;
  scheduler: Pick<Scheduler, "onWork">;
  readSpans?: ReadSpans;
  /** Receives a write request on behalf of the caller. */
  core: CoreLink;
}>;

/** The most logins in progress; more are rejected. */
const loginsMax = 10_000;

/**
 * Handles logins and password changes. Passwords are hashed and compared off the main thread, and never leave this
 * member: the log gets a hash, or the fact that a password was correct. Only during a migration from etcd 3.4, which
 * reads no hash, does the log get new passwords too.
 *
 * Concurrent logins queue for their comparison until their clients' deadlines. The request timeout counts only while
 * a request waits for the cluster.
 */
export class Logins implements RequestOwner {
  readonly #dependencies: LoginDependencies;
  readonly #passwords: PasswordHasher;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #failures: FailedLoginLog;
  /** By the serial of their request. */
  readonly #pending = new Map<number, Login>();
  #lastComparisonEndMs = 0;

  constructor(
    dependencies: LoginDependencies,
    options: { limits: Limits },
    ports: { passwords: PasswordHasher; random: Random; clock: Clock; logger: Logger },
  ) {
    this.#dependencies = dependencies;
    this.#timeoutMs = options.limits.requestTimeoutMs;
    this.#clock = ports.clock;
    this.#passwords = ports.passwords;
    this.#random = ports.random;
    this.#failures = new FailedLoginLog(ports);
  }

  stop(): void {
    this.#failures.stop();
  }

  /**
   * Verifies a password and replicates the login. It first waits for a ReadIndex, because the password may have been
   * changed.
   */
  request(request: LoginRequest): void {
    const { requests, readIndexQueue } = this.#dependencies;
    if (this.#pending.size >= loginsMax) return requests.fail(request.serial, { code: "auth/too-many-logins" });
    const readIndexWait: WaitingRead = {
      serial: request.serial,
      serve: () => this.#compare(login),
      // Clients give up watches when they cannot log in during an election. So the login retries with the next leader,
      // which is all that the client could do itself.
      reject: (fault) => {
        if (fault.code === "server/leader-changed" && this.#pending.get(login.serial) === login)
          readIndexQueue.wait(readIndexWait);
        else this.#reject(login, fault);
      },
    };
    const timeout = this.#startTimeout(request.serial);
    const login: Login = { ...request, matchedHash: undefined, readIndexWait, timeout };
    this.#pending.set(login.serial, login);
    requests.register(login.serial, this);
    this.#dependencies.readSpans?.waiting(login.serial, login.trace);
    readIndexQueue.wait(readIndexWait);
  }

  /**
   * A login's entry is applied. If the auth revision has changed since the comparison, the password is checked again.
   */
  applied(serial: number, outcome: LoginOutcome): void {
    const login = this.#pending.get(serial);
    if (login === undefined) return; // its client has gone
    if ("fault" in outcome && outcome.fault.code === "auth/old-revision") return this.#compare(login);
    this.#remove(serial);
    if ("fault" in outcome) this.#dependencies.requests.fail(serial, outcome.fault);
    else this.#dependencies.requests.respond(serial, [outcome.response]);
  }

  /** The client no longer waits for this login. */
  cancel(serial: number): void {
    this.#remove(serial);
    this.#dependencies.proposals.cancel(serial);
  }

  timeOut(serial: number, waitedMs: number): void {
    const login = this.#remove(serial);
    const wasAwaitingReadIndex = login !== undefined && this.#dependencies.readIndexQueue.remove(login.readIndexWait);
    if (wasAwaitingReadIndex) this.#dependencies.requests.fail(serial, { code: "server/timed-out" });
    else this.#dependencies.proposals.timeOut(serial, waitedMs);
  }

  /** Hashes a new password and proposes the change. The caller has already passed this member's permission check. */
  setPassword(serial: number, caller: Caller, change: PasswordChange, trace?: SpanContext): void {
    const { password } = change;
    if (password === undefined) return this.#proposeFor(caller, serial, this.#encodeChange(serial, change, ""), trace);
    // Only etcd 3.4, which reads no hash, lets a change make the empty password a usable one.
    if (
      change.kind === "change-password" &&
      password === "" &&
      !this.#dependencies.state.compatibility.needsPlainPasswords
    )
      return this.#proposeFor(caller, serial, this.#encodeChange(serial, change, change.hashedPassword), trace);
    this.#traced(trace, "hash", () => this.#passwords.hash(password)).then(
      (hash) => {
        this.#startTimeout(serial);
        const entry = this.#encodeChange(serial, change, Buffer.from(hash).toString("base64"));
        this.#proposeFor(caller, serial, entry, trace);
      },
      (error: unknown) => this.#dependencies.requests.fail(serial, faultOf(error)),
    );
  }

  #proposeFor(caller: Caller, serial: number, entry: Uint8Array, trace: SpanContext | undefined): void {
    this.#dependencies.core.send({ kind: "propose", serial, caller, entry, trace });
  }

  /** Runs a password operation, with a span if the trace of the `caller` is sampled. */
  #traced<T extends string | boolean>(
    caller: SpanContext | undefined,
    operation: "hash" | "compare",
    work: () => Promise<T>,
  ): Promise<T> {
    const trace = ifSampled(caller);
    return (trace && this.#dependencies.state.authSpans?.password(trace, operation, work)) ?? work();
  }

  #compare(login: Login): void {
    if (this.#pending.get(login.serial) !== login) return; // its client has gone
    this.#dependencies.readSpans?.endWait(login.serial);
    login.timeout?.cancel();
    login.timeout = undefined;
    const { auth } = this.#dependencies.state;
    let hash: string;
    try {
      hash = auth.passwordHashOf(login.user);
    } catch (error) {
      return this.#rejectCredentials(login, faultOf(error));
    }
    const { revision } = auth;
    if (login.matchedHash === hash) return this.#propose(login, revision);
    const { flows, scheduler } = this.#dependencies;
    const flow = flows.of(login.caller ?? anonymousCaller);
    const startedMs = this.#clock.monotonicMs();
    const client = `${flow.connection.address} ${login.user}`;
    this.#traced(login.trace, "compare", () => this.#passwords.matches(login.password, hash, client)).then(
      (isMatch) => {
        // The client is charged only for the time since the previous comparison ended, so that no time is counted
        // twice.
        const nowMs = this.#clock.monotonicMs();
        scheduler.onWork?.({ flow, request: login }, nowMs - Math.max(startedMs, this.#lastComparisonEndMs));
        this.#lastComparisonEndMs = nowMs;
        if (!isMatch) return this.#rejectCredentials(login, { code: "auth/login-failed" });
        if (this.#pending.get(login.serial) !== login) return;
        login.matchedHash = hash;
        this.#propose(login, revision);
      },
      (error: unknown) => this.#reject(login, faultOf(error)),
    );
  }

  /** The entry's header carries no user name, but the auth revision at which the password was correct. */
  #propose(login: Login, revision: AuthRevision): void {
    const { serial, user, caller = anonymousCaller, trace } = login;
    const { flows, writes, proposals } = this.#dependencies;
    login.timeout = this.#startTimeout(serial);
    const simpleToken = makeNonce(this.#random);
    const request = InternalAuthenticateRequest.encode({ name: user, simpleToken });
    const entry = encodeEntry(EntryField.authenticate, request, { proposer: this.#dependencies.ids.proposer, serial });
    const signed = addIdentity(entry, { user: "", revision });
    // The entry goes through the write queue, because issuing a JWT is slow and one comparison can admit thousands of
    // logins.
    writes.add(flows.of(caller), { kind: "propose", serial, caller, entry: signed, trace }, () => {
      proposals.propose(serial, signed, trace);
      return true;
    });
  }

  #rejectCredentials(login: Login, fault: Fault): void {
    // Clients with credentials also try to log in while authentication is disabled, and then go on without a token.
    if (this.#dependencies.state.auth.isEnabled)
      this.#failures.add(login.user, login.caller, publicError(fault).message);
    this.#reject(login, fault);
  }

  #reject({ serial }: Login, fault: Fault): void {
    if (this.#remove(serial) !== undefined) this.#dependencies.requests.fail(serial, fault);
  }

  /** Starts the request timeout for a wait on the cluster. */
  #startTimeout(serial: number): Timer {
    return this.#clock.after(this.#timeoutMs, () => this.#dependencies.requests.timeOut(serial, this.#timeoutMs));
  }

  #remove(serial: number): Login | undefined {
    const login = this.#pending.get(serial);
    login?.timeout?.cancel();
    this.#dependencies.readSpans?.endWait(serial);
    this.#dependencies.writes.cancel(serial);
    this.#pending.delete(serial);
    return login;
  }

  #encodeChange(serial: number, change: PasswordChange, hashedPassword: string): Uint8Array {
    const password = this.#dependencies.state.compatibility.needsPlainPasswords ? (change.password ?? "") : "";
    const id = { proposer: this.#dependencies.ids.proposer, serial };
    if (change.kind === "change-password") {
      const request = AuthUserChangePasswordRequest.encode({ name: change.user, password, hashedPassword });
      return encodeEntry(EntryField.userChangePassword, request, id);
    }
    const options = { noPassword: change.password === undefined };
    return encodeEntry(
      EntryField.userAdd,
      AuthUserAddRequest.encode({ name: change.user, password, options, hashedPassword }),
      id,
    );
  }
}

/** Returns the detail of an `AuthError`. Any other error is a bug, and is rethrown. */
function faultOf(error: unknown): Fault {
  if (error instanceof AuthError) return error.fault;
  throw error;
}
