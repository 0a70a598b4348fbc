import type { LogIndex } from "@quorate/common";
import { EntryField, fieldOf, isAuthField } from "@quorate/state-machine";
import type { Caller, ToCore, CoreLink } from "../contract/core-link.js";
import { type RaftOptions, type Limits, electionTimeoutMs } from "../contract/core-options.js";
import type { FeatureSet } from "../contract/feature-set.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Requesters } from "../contract/requesters.js";
import type { Access } from "./access.js";

type WatchMessage = Extract<ToCore, { kind: `watch-${string}` }>;

type AdmissionDependencies = Readonly<{
  access: Access;
  features: Pick<FeatureSet, "routeOf">;
  progress: ApplyProgress;
  readIndexQueue: Readonly<{ hasCaughtUp: boolean; caughtUp(timeoutMs: number): Promise<boolean> }>;
  requests: PendingRequests;
  requesters: Requesters;
  /** Receives a message again after its wait, as if it had just arrived. */
  core: CoreLink;
}>;

/** The most messages that may wait for the entry that issued their token. Beyond this, an unknown token is invalid. */
const waitingMax = 20_000;
/** A watch stream that has sent more than this does not wait for its token beyond the usual time. */
const extendedWaitLimits = { messagesMax: 64, bytesMax: 4096 };

/**
 * Checks each message from the API layer before the core processes it. It rejects requests while corruption has halted
 * this member's apply, or it has not caught up since its start. It delays those whose token is not known here yet, and
 * checks permissions. As in etcd, the permissions of a read are checked later, when it is served.
 */
export class Admission {
  readonly #dependencies: AdmissionDependencies;
  readonly #requestBytesMax: number;
  readonly #waitMs: number;
  /** The number of messages that wait for the entry that issued their token. */
  #waiting = 0;
  /** Watch streams that wait for their token, with the messages that have arrived on them since. */
  readonly #heldWatchMessages = new Map<number, WatchMessage[]>();

  constructor(dependencies: AdmissionDependencies, options: { raft: RaftOptions; limits: Limits }) {
    this.#dependencies = dependencies;
    this.#requestBytesMax = options.limits.requestBytesMax;
    this.#waitMs = electionTimeoutMs(options.raft);
  }

  /**
   * @returns the message to process, with the caller's identity in its entry; undefined if it was rejected or has to
   * wait.
   */
  admit(message: ToCore): ToCore | undefined {
    if (this.#dependencies.progress.halt !== undefined && this.#rejectsWhileHalted(message)) return undefined;
    if (!this.#dependencies.readIndexQueue.hasCaughtUp && this.#rejectsUntilCaughtUp(message)) return undefined;
    const admitted =
      !this.#dependencies.access.isEnabled && this.#heldWatchMessages.size === 0 ? message : this.#check(message);
    switch (admitted?.kind) {
      case "propose":
      case "member-change":
      case "downgrade":
      case "rpc":
      case "lease-renew":
      case "lease-time-to-live": {
        const check = this.#dependencies.access.createRecheck(admitted);
        if (check !== undefined) this.#dependencies.requests.keepPermissionCheck(admitted.serial, check);
        if (this.#isAdministrative(admitted)) this.#recordRequester(admitted);
      }
    }
    return admitted;
  }

  /** Whether the request may change users, roles, members or alarms. */
  #isAdministrative(message: ToCore): boolean {
    if (message.kind === "rpc") return this.#dependencies.features.routeOf(message.path).permission === "admin";
    if (message.kind !== "propose") return message.kind === "member-change";
    const field = fieldOf(message.entry);
    return isAuthField(field) || field === EntryField.alarm;
  }

  #recordRequester({ serial, caller }: Readonly<{ serial: number; caller: Caller }>): void {
    const { access, requesters } = this.#dependencies;
    const identified = access.isEnabled ? access.identify(caller) : undefined;
    const user = identified !== undefined && "identity" in identified ? identified.identity?.user : undefined;
    requesters.record(serial, user, caller.connection);
  }

  #check(message: ToCore): ToCore | undefined {
    switch (message.kind) {
      case "login":
      case "pull":
      case "cancel":
      case "abandon":
      case "give-up":
      case "raise-no-space":
      case "lock-wait":
      case "lock-wait-end":
      // Another thread requests the latest changes of the store, to serve a read itself.
      case "replica-changes":
        return message;
      case "watch-open":
      case "watch-request":
      case "watch-drained":
      case "watch-move":
      case "watch-close":
        return this.#admitWatch(message);
      // A linearizable read needs no wait for its token, because its ReadIndex covers every token issued so far.
      case "range":
      case "range-stream":
      case "read-txn":
        return message.serializable && this.#deferForToken(message, message.caller) ? undefined : message;
      case "member-list":
        return !message.linearizable && this.#deferForToken(message, message.caller) ? undefined : message;
      case "propose":
        return this.#deferForToken(message, message.caller) ? undefined : this.#sign(message);
      default: {
        if (this.#deferForToken(message, message.caller)) return undefined;
        const fault = this.#dependencies.access.findRejection(message);
        if (fault === undefined) return message;
        this.#dependencies.requests.fail(message.serial, fault);
        return undefined;
      }
    }
  }

  /** A halted member applies nothing, so it could not respond to a write. Diagnosis and repair requests still work. */
  #rejectsWhileHalted(message: ToCore): boolean {
    const { progress, requests } = this.#dependencies;
    if (progress.halt === undefined) return false;
    switch (message.kind) {
      case "range":
      case "range-stream":
      case "read-txn":
      case "replica-changes":
      case "lease-time-to-live":
      case "lease-list":
        if (!progress.halt.rejectsReads) return false;
        break;
      case "propose":
        break;
      default:
        return false;
    }
    requests.fail(message.serial, progress.halt.fault);
    return true;
  }

  /**
   * Authentication may have been enabled, or a permission revoked, while this member was down. So it reveals no data
   * before it has caught up. Writes and linearizable reads just wait, because they are checked again after that.
   */
  #rejectsUntilCaughtUp(message: ToCore): boolean {
    switch (message.kind) {
      case "range":
      case "range-stream":
      case "read-txn":
        if (!message.serializable || message.caller.isMember) return false;
        break;
      case "replica-changes":
        if (!message.serializable) return false;
        break;
      case "rpc":
        if (this.#dependencies.features.routeOf(message.path).revealsData !== true) return false;
        break;
      case "lease-list":
      case "watch-open":
        break;
      default:
        return false;
    }
    const serial = message.kind === "watch-open" ? message.stream : message.serial;
    this.#dependencies.requests.fail(serial, { code: "server/not-caught-up" });
    return true;
  }

  /** Checks a write, and adds the caller's identity to its entry so that apply can check it again. */
  #sign(message: Extract<ToCore, { kind: "propose" }>): ToCore | undefined {
    const signed = this.#dependencies.access.sign(message.entry, message.caller, message.trace);
    const isTooLarge = "entry" in signed && signed.entry.length > this.#requestBytesMax;
    if ("entry" in signed && !isTooLarge) {
      const { kind, serial, caller, trace, client } = message;
      return { kind, serial, caller, entry: signed.entry, trace, client };
    }
    this.#dependencies.requests.fail(
      message.serial,
      "fault" in signed ? signed.fault : { code: "server/request-too-large" },
    );
    return undefined;
  }

  /** While a stream waits for its token, its later messages queue behind it, so that they keep their order. */
  #admitWatch(message: WatchMessage): ToCore | undefined {
    const held = this.#heldWatchMessages.get(message.stream);
    if (held !== undefined) held.push(message);
    else if (message.kind !== "watch-open" || !this.#deferForToken(message, message.caller)) return message;
    else this.#heldWatchMessages.set(message.stream, []);
    return undefined;
  }

  /**
   * Defers a message whose token another member may have issued in an entry that is not applied here yet. The wait ends
   * after an election timeout, because this member may be partitioned or the token forged.
   */
  #deferForToken(message: ToCore, caller: Caller): boolean {
    const { access, progress, core, requests } = this.#dependencies;
    const index = access.entryToAwait(caller, progress.applied.index);
    if (index === undefined || this.#waiting >= waitingMax) return false;
    this.#waiting++;
    if ("serial" in message) requests.waits?.begin(message.serial, "core.wait-token");
    const resume = (): void => {
      this.#waiting--;
      if ("serial" in message) requests.waits?.end(message.serial);
      // If the token is still unknown, the message resumes with an empty token, which is invalid and causes no second
      // wait.
      const isKnown = access.entryToAwait(caller, progress.applied.index) === undefined;
      const held = message.kind === "watch-open" ? (this.#heldWatchMessages.get(message.stream) ?? []) : [];
      if (message.kind === "watch-open") this.#heldWatchMessages.delete(message.stream);
      core.send(isKnown ? message : ({ ...message, caller: { ...caller, token: "" } } as ToCore));
      for (const later of held) core.send(later);
    };
    if (message.kind === "watch-open") this.#awaitWatchToken(message.stream, index, resume);
    else progress.whenApplied(index, this.#waitMs, resume);
    return true;
  }

  /**
   * The Go client closes all watches of a stream whose token is rejected. So a stream waits, as on etcd, until this
   * member has caught up and knows whether the token is forged.
   */
  #awaitWatchToken(stream: number, index: LogIndex, resume: () => void): void {
    const { progress, readIndexQueue } = this.#dependencies;
    progress.whenApplied(index, this.#waitMs, (isApplied) => {
      if (isApplied || !mayKeepWaiting(this.#heldWatchMessages.get(stream) ?? [])) return resume();
      void readIndexQueue.caughtUp(this.#waitMs).then((isCurrent) => {
        if (isCurrent) resume();
        else this.#awaitWatchToken(stream, index, resume);
      });
    });
  }
}

function mayKeepWaiting(held: readonly WatchMessage[]): boolean {
  const bytes = held.reduce((sum, message) => sum + (message.kind === "watch-request" ? message.request.length : 0), 0);
  const isClosed = held.some(({ kind }) => kind === "watch-close");
  return !isClosed && held.length <= extendedWaitLimits.messagesMax && bytes <= extendedWaitLimits.bytesMax;
}
