import { AssertionError, type Clock, type Logger, type MemberId, type Random } from "@quorate/common";
import type { DirectReceiver, DirectRoute } from "@quorate/core/peers";
import { DatadirError } from "@quorate/datadir";
import { RaftpbMessage, RaftpbMessageType } from "@quorate/proto";
import type { Envelope, RaftMessage } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { Rafthttp } from "@quorate/transport";
import type { MessageSource } from "@quorate/transport/internal";
import { checkMessage } from "./check-message.js";
import { ReadContexts } from "./read-contexts.js";
import { messageFromEtcd, messageToEtcd } from "./translate-message.js";

const errorLogIntervalMs = 5000;

type Dependencies = Readonly<{
  state: Pick<MemberState, "member" | "membership" | "compatibility">;
  rafthttp: Pick<Rafthttp, "send" | "programOf">;
}>;

/**
 * Exchanges Raft messages with the etcd members of a cluster that migrates from etcd. The route is direct in that it
 * takes single messages, and not the encoded batches of Quorate's peer protocol.
 */
export class RaftExchange implements DirectRoute {
  readonly #dependencies: Dependencies;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #contexts: ReadContexts;
  /** The part of the member that runs Raft and receives the messages. Undefined while the member starts. */
  #core: DirectReceiver | undefined;
  #lastErrorLogMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: Dependencies, ports: Readonly<{ clock: Clock; logger: Logger; random: Random }>) {
    this.#dependencies = dependencies;
    this.#ports = ports;
    this.#contexts = new ReadContexts(ports.random);
  }

  attach(receiver: DirectReceiver): void {
    this.#core = receiver;
  }

  /** Whether messages to this peer take this route, which they do if it runs etcd. */
  carries(to: MemberId): boolean {
    return this.#dependencies.rafthttp.programOf(to)?.kind === "etcd";
  }

  send(envelope: Envelope): boolean {
    let bytes: Uint8Array;
    try {
      bytes = RaftpbMessage.encode(messageToEtcd(envelope, this.#contexts));
    } catch (error) {
      if (!(error instanceof DatadirError)) throw error;
      this.#logWithheldMessage(envelope.to, error);
      return true; // Report it as sent, since another attempt would fail in the same way.
    }
    // With `needsLink`, a proposal is refused unless the peer is known to be reachable, so that it is kept and not
    // lost.
    return this.#dependencies.rafthttp.send(envelope.to, bytes, { needsLink: envelope.message.kind === "propose" });
  }

  /** @returns the reason if the message is rejected. */
  receive(sender: MemberId, bytes: Uint8Array, source: MessageSource): string | undefined {
    const core = this.#core;
    if (core === undefined) return "the member is starting";
    let decoded: { from: MemberId; message: RaftMessage } | undefined;
    try {
      decoded = this.#decodeAndCheck(core, sender, bytes, source);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      return `invalid raft message (${(error as Error).message})`;
    }
    if (decoded !== undefined) core.deliver(decoded.from, decoded.message);
    return undefined;
  }

  /** @returns undefined for rafthttp's link heartbeat, which is not a Raft message. */
  #decodeAndCheck(
    { raft }: DirectReceiver,
    sender: MemberId,
    bytes: Uint8Array,
    source: MessageSource,
  ): { from: MemberId; message: RaftMessage } | undefined {
    const { member, membership, compatibility } = this.#dependencies.state;
    const etcdMessage = RaftpbMessage.decode(bytes);
    const { from = 0n, to = 0n } = etcdMessage;
    if (source === "stream" && etcdMessage.type === RaftpbMessageType.MsgHeartbeat && from === 0n && to === 0n)
      return undefined;
    if (to !== member) throw new Error("it is addressed to another member");
    const message = messageFromEtcd(etcdMessage, this.#contexts, raft.term);
    const isForwardable = message.kind === "propose" || message.kind === "read-index";
    const mayNameOther = isForwardable || message.kind === "transfer";
    if (from === 0n || (from !== sender && !mayNameOther)) throw new Error("it names another sender");
    const isMember = (id: MemberId): boolean => membership.known().some((known) => known.id === id);
    checkMessage(sender, message, source, { raft: raft.status(), isMember, etcdMinor: compatibility.etcdMinor });
    return { from: isForwardable ? (from as MemberId) : sender, message };
  }

  #logWithheldMessage(to: MemberId, { message }: Error): void {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - this.#lastErrorLogMs < errorLogIntervalMs) return;
    this.#lastErrorLogMs = nowMs;
    const fields = { "remote-peer-id": to.toString(16), error: message };
    this.#ports.logger.error("withheld a Raft message that etcd could not apply", fields);
  }
}
