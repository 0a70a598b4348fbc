import type { MemberId } from "@quorate/common";
import type { Envelope, RaftMessage } from "./message.js";
import type { RaftFault } from "./raft-error.js";
import type { RaftEvent } from "./raft-event.js";
import type { OwnPromise } from "./raft-input.js";
import type { ReadState } from "./ready.js";

const emptyList: readonly never[] = Object.freeze([]);

/** The output that has accumulated for one `Ready`. */
export type OutboxContents = Readonly<{
  sendNow: readonly Envelope[];
  sendAfterPersist: readonly Envelope[];
  /** This member's own votes and acknowledgements, which count only once they are persisted. */
  selfAcks: readonly OwnPromise[];
  readStates: readonly ReadState[];
  /** The error details of the inputs that were rejected, such as dropped proposals. */
  refused: readonly RaftFault[];
  events: readonly RaftEvent[];
}>;

/** Collects the messages, read states, rejections and events for the next `Ready`, in order. */
export class Outbox {
  sendNow: Envelope[] = [];
  sendAfterPersist: Envelope[] = [];
  selfAcks: OwnPromise[] = [];
  readStates: ReadState[] = [];
  refused: RaftFault[] = [];
  events: RaftEvent[] = [];

  /** True if there are messages or read states. Rejections and events alone do not require a `Ready`. */
  get hasWork(): boolean {
    return (
      this.sendNow.length > 0 ||
      this.sendAfterPersist.length > 0 ||
      this.selfAcks.length > 0 ||
      this.readStates.length > 0
    );
  }

  get isEmpty(): boolean {
    return !this.hasWork && this.refused.length === 0 && this.events.length === 0;
  }

  send(from: MemberId, to: MemberId, message: RaftMessage): void {
    this.sendNow.push({ from, to, message });
  }

  sendOncePersisted(from: MemberId, to: MemberId, message: RaftMessage): void {
    this.sendAfterPersist.push({ from, to, message });
  }

  /** Lists a rejected input in the next `Ready`. @returns its argument. */
  reject(fault: RaftFault): RaftFault {
    this.refused.push(fault);
    return fault;
  }

  /** Returns and clears the contents. An empty list is reused, so the caller gets a shared frozen one in its place. */
  take(): OutboxContents {
    const { sendNow, sendAfterPersist, selfAcks, readStates, refused, events } = this;
    if (sendNow.length > 0) this.sendNow = [];
    if (sendAfterPersist.length > 0) this.sendAfterPersist = [];
    if (selfAcks.length > 0) this.selfAcks = [];
    if (readStates.length > 0) this.readStates = [];
    if (refused.length > 0) this.refused = [];
    if (events.length > 0) this.events = [];
    return {
      sendNow: sendNow.length > 0 ? sendNow : emptyList,
      sendAfterPersist: sendAfterPersist.length > 0 ? sendAfterPersist : emptyList,
      selfAcks: selfAcks.length > 0 ? selfAcks : emptyList,
      readStates: readStates.length > 0 ? readStates : emptyList,
      refused: refused.length > 0 ? refused : emptyList,
      events: events.length > 0 ? events : emptyList,
    };
  }
}
