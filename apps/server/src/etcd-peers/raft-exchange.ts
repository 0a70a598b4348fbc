import { AssertionError, type Clock, type Logger, type MemberId, type Random } from "@quorate/common";
import { DatadirError } from "@quorate/datadir";
import { RaftpbMessage, RaftpbMessageType } from "@quorate/proto";
import type { Envelope, RaftMessage } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { Rafthttp } from "@quorate/transport";
import type { MessageSource } from "@quorate/transport/internal";
import type { DirectReceiver, DirectRoute } from "../core/peers/direct-route.js";
import { checkMessage } from "./check-message.js";
import { ReadContexts } from "./read-contexts.js";
import { messageFromEtcd, messageToEtcd } from "./translate-message.js";

const complainEveryMs = 5000;

type Parts = Readonly<{
  state: Pick<MemberState, "member" | "membership" | "compatibility">;
  wire: Pick<Rafthttp, "send" | "programOf">;
}>;

/** Exchanges Raft messages with the etcd members. */
export class RaftExchange implements DirectRoute {
  readonly #parts: Parts;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #contexts: ReadContexts;
  #core: DirectReceiver | undefined;
  #complainedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts, ports: Readonly<{ clock: Clock; logger: Logger; random: Random }>) {
    this.#parts = parts;
    this.#ports = ports;
    this.#contexts = new ReadContexts(ports.random);
  }

  attach(receiver: DirectReceiver): void {
    this.#core = receiver;
  }

  carries(to: MemberId): boolean {
    return this.#parts.wire.programOf(to)?.kind === "etcd";
  }

  send(envelope: Envelope): boolean {
    let bytes: Uint8Array;
    try {
      bytes = RaftpbMessage.encode(messageToEtcd(envelope, this.#contexts));
    } catch (error) {
      if (!(error instanceof DatadirError)) throw error;
      this.#complain(envelope.to, error);
      return true; // Report it as sent, since another attempt would fail in the same way.
    }
    return this.#parts.wire.send(envelope.to, bytes, { needsLink: envelope.message.kind === "propose" });
  }

  /** @returns the reason if the message is rejected. */
  receive(sender: MemberId, bytes: Uint8Array, way: MessageSource): string | undefined {
    const core = this.#core;
    if (core === undefined) return "the member is starting";
    let opened: { from: MemberId; message: RaftMessage } | undefined;
    try {
      opened = this.#open(core, sender, bytes, way);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      return `invalid raft message (${(error as Error).message})`;
    }
    if (opened !== undefined) core.deliver(opened.from, opened.message);
    return undefined;
  }

  /** @returns undefined for rafthttp's link heartbeat, which is not a Raft message. */
  #open(
    { raft }: DirectReceiver,
    sender: MemberId,
    bytes: Uint8Array,
    way: MessageSource,
  ): { from: MemberId; message: RaftMessage } | undefined {
    const { member, membership, compatibility } = this.#parts.state;
    const given = RaftpbMessage.decode(bytes);
    const { from = 0n, to = 0n } = given;
    if (way === "stream" && given.type === RaftpbMessageType.MsgHeartbeat && from === 0n && to === 0n) return undefined;
    if (to !== member) throw new Error("it is addressed to another member");
    const message = messageFromEtcd(given, this.#contexts, raft.term);
    const isForwardable = message.kind === "propose" || message.kind === "read-index";
    const mayNameOther = isForwardable || message.kind === "transfer";
    if (from === 0n || (from !== sender && !mayNameOther)) throw new Error("it names another sender");
    const isMember = (id: MemberId): boolean => membership.known().some((known) => known.id === id);
    checkMessage(sender, message, way, { raft: raft.status(), isMember, etcdMinor: compatibility.etcdMinor });
    return { from: isForwardable ? (from as MemberId) : sender, message };
  }

  #complain(to: MemberId, { message }: Error): void {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - this.#complainedAtMs < complainEveryMs) return;
    this.#complainedAtMs = nowMs;
    const fields = { "remote-peer-id": to.toString(16), error: message };
    this.#ports.logger.error("withheld a Raft message that etcd could not apply", fields);
  }
}
