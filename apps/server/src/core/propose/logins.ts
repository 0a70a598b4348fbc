import { AuthError, type AuthRevision, makeNonce } from "@quorate/auth";
import type { Clock, Random, SpanContext, Timer } from "@quorate/common";
import { AuthUserAddRequest, AuthUserChangePasswordRequest, InternalAuthenticateRequest } from "@quorate/proto";
import { encodeEntry, EntryField, type ErrorDetail, type MemberState, addIdentity } from "@quorate/state-machine";
import { anybody, type Caller, type PasswordChange, type ToCore, type CoreLink } from "../contract/core-link.js";
import type { Limits, PasswordWork } from "../contract/core-options.js";
import type { Requests, RequestOwner } from "../contract/requests.js";
import type { WaitingRead, ReadGate } from "../lead/read-gate.js";
import type { Flows } from "../schedule/flows.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { ifSampled } from "../tracing/sampled.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { Proposals } from "./proposals.js";
import type { WriteQueue } from "./write-queue.js";

/** The result of applying a login's entry: the encoded response, or an error. */
type LoginOutcome = { reply: Uint8Array } | { fault: ErrorDetail };

type LoginRequest = Extract<ToCore, { kind: "login" }>;
/** A login in progress. `comparedWith` is the hash that its password was found to match. */
type Login = LoginRequest & {
  comparedWith: string | undefined;
  readonly wait: WaitingRead;
  /** Fires when the login has waited too long for the cluster. It is absent while the password is compared. */
  limit: Timer | undefined;
};

type LoginParts = Readonly<{
  state: Pick<MemberState, "auth" | "authSpans" | "compatibility">;
  ids: RequestIds;
  gate: ReadGate;
  requests: Requests;
  proposals: Proposals;
  writes: WriteQueue;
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
  readonly #parts: LoginParts;
  readonly #passwords: PasswordWork;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** By the serial of their request. */
  readonly #underWay = new Map<number, Login>();
  #comparedMs = 0;

  constructor(
    parts: LoginParts,
    options: { limits: Limits },
    ports: { passwords: PasswordWork; random: Random; clock: Clock },
  ) {
    this.#parts = parts;
    this.#timeoutMs = options.limits.requestTimeoutMs;
    this.#clock = ports.clock;
    this.#passwords = ports.passwords;
    this.#random = ports.random;
  }

  /**
   * Verifies a password and replicates the login. It first waits for a ReadIndex, because the password may have been
   * changed.
   */
  request(request: LoginRequest): void {
    const { requests, gate } = this.#parts;
    if (this.#underWay.size >= loginsMax) return requests.fail(request.serial, { code: "auth/too-many-logins" });
    const wait: WaitingRead = {
      serve: () => this.#compare(login),
      // Clients give up watches when they cannot log in during an election. So the login retries with the next leader,
      // which is all that the client could do itself.
      refuse: (fault) => {
        if (fault.code === "server/leader-changed" && this.#underWay.get(login.serial) === login) gate.wait(wait);
        else this.#refuse(login, fault);
      },
    };
    const limit = this.#limit(request.serial);
    const login: Login = { ...request, comparedWith: undefined, wait, limit };
    this.#underWay.set(login.serial, login);
    requests.enter(login.serial, this);
    this.#parts.readSpans?.waiting(login.serial, login.trace);
    gate.wait(wait);
  }

  /**
   * A login's entry is applied. If the auth revision has changed since the comparison, the password is checked again.
   */
  applied(serial: number, outcome: LoginOutcome): void {
    const login = this.#underWay.get(serial);
    if (login === undefined) return; // its client has gone
    if ("fault" in outcome && outcome.fault.code === "auth/old-revision") return this.#compare(login);
    this.#forget(serial);
    if ("fault" in outcome) this.#parts.requests.fail(serial, outcome.fault);
    else this.#parts.requests.reply(serial, [outcome.reply]);
  }

  /** The client no longer waits for this login. */
  cancel(serial: number): void {
    this.#forget(serial);
    this.#parts.proposals.cancel(serial);
  }

  giveUp(serial: number, waitedMs: number): void {
    const login = this.#forget(serial);
    const isAtGate = login !== undefined && this.#parts.gate.forget(login.wait);
    if (isAtGate) this.#parts.requests.fail(serial, { code: "server/timed-out" });
    else this.#parts.proposals.giveUp(serial, waitedMs);
  }

  /** Hashes a new password and proposes the change. The caller has already passed this member's permission check. */
  setPassword(serial: number, caller: Caller, change: PasswordChange, trace?: SpanContext): void {
    const { password } = change;
    if (password === undefined) return this.#proposeFor(caller, serial, this.#encodeChange(serial, change, ""), trace);
    // Only etcd 3.4, which reads no hash, lets a change make the empty password a usable one.
    if (change.kind === "change-password" && password === "" && !this.#parts.state.compatibility.needsPlainPasswords)
      return this.#proposeFor(caller, serial, this.#encodeChange(serial, change, change.hashedPassword), trace);
    this.#traced(trace, "hash", () => this.#passwords.hash(password)).then(
      (hash) => {
        this.#limit(serial);
        const entry = this.#encodeChange(serial, change, Buffer.from(hash).toString("base64"));
        this.#proposeFor(caller, serial, entry, trace);
      },
      (error: unknown) => this.#parts.requests.fail(serial, faultOf(error)),
    );
  }

  #proposeFor(caller: Caller, serial: number, entry: Uint8Array, trace: SpanContext | undefined): void {
    this.#parts.core.send({ kind: "propose", serial, caller, entry, trace });
  }

  #traced<T extends string | boolean>(
    caller: SpanContext | undefined,
    operation: "hash" | "compare",
    work: () => Promise<T>,
  ): Promise<T> {
    const trace = ifSampled(caller);
    return (trace && this.#parts.state.authSpans?.password(trace, operation, work)) ?? work();
  }

  #compare(login: Login): void {
    if (this.#underWay.get(login.serial) !== login) return; // its client has gone
    this.#parts.readSpans?.waited(login.serial);
    login.limit?.cancel();
    login.limit = undefined;
    const { auth } = this.#parts.state;
    let hash: string;
    try {
      hash = auth.passwordHashOf(login.user);
    } catch (error) {
      return this.#refuse(login, faultOf(error));
    }
    const { revision } = auth;
    if (login.comparedWith === hash) return this.#propose(login, revision);
    const { flows, scheduler } = this.#parts;
    const flow = flows.of(login.caller ?? anybody);
    const askedMs = this.#clock.monotonicMs();
    const client = `${flow.connection.address} ${login.user}`;
    this.#traced(login.trace, "compare", () => this.#passwords.matches(login.password, hash, client)).then(
      (isRight) => {
        // The client is charged only for the time since the previous comparison ended, so that no time is counted
        // twice.
        const nowMs = this.#clock.monotonicMs();
        scheduler.onWork?.({ flow, request: login }, nowMs - Math.max(askedMs, this.#comparedMs));
        this.#comparedMs = nowMs;
        if (this.#underWay.get(login.serial) !== login) return;
        if (!isRight) return this.#refuse(login, { code: "auth/login-failed" });
        login.comparedWith = hash;
        this.#propose(login, revision);
      },
      (error: unknown) => this.#refuse(login, faultOf(error)),
    );
  }

  /** The entry's header carries no user name, but the auth revision at which the password was correct. */
  #propose(login: Login, revision: AuthRevision): void {
    const { serial, user, caller = anybody, trace } = login;
    const { flows, writes, proposals } = this.#parts;
    login.limit = this.#limit(serial);
    const simpleToken = makeNonce(this.#random);
    const body = InternalAuthenticateRequest.encode({ name: user, simpleToken });
    const entry = encodeEntry(EntryField.authenticate, body, { proposer: this.#parts.ids.proposer, serial });
    const signed = addIdentity(entry, { user: "", revision });
    // The entry goes through the write queue, because issuing a JWT is slow and one comparison can admit thousands of
    // logins.
    writes.add(flows.of(caller), { kind: "propose", serial, caller, entry: signed, trace }, () => {
      proposals.propose(serial, signed, trace);
      return true;
    });
  }

  #refuse({ serial }: Login, fault: ErrorDetail): void {
    if (this.#forget(serial) !== undefined) this.#parts.requests.fail(serial, fault);
  }

  /** Starts the request timeout for a wait on the cluster. */
  #limit(serial: number): Timer {
    return this.#clock.after(this.#timeoutMs, () => this.#parts.requests.giveUp(serial, this.#timeoutMs));
  }

  #forget(serial: number): Login | undefined {
    const login = this.#underWay.get(serial);
    login?.limit?.cancel();
    this.#parts.readSpans?.waited(serial);
    this.#parts.writes.cancel(serial);
    this.#underWay.delete(serial);
    return login;
  }

  #encodeChange(serial: number, change: PasswordChange, hashedPassword: string): Uint8Array {
    const password = this.#parts.state.compatibility.needsPlainPasswords ? (change.password ?? "") : "";
    const id = { proposer: this.#parts.ids.proposer, serial };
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
function faultOf(error: unknown): ErrorDetail {
  if (error instanceof AuthError) return error.fault;
  throw error;
}
