import type { Clock, MessageUrgency, Timer } from "@quorate/common";
import type { SimulatedRandom } from "./simulated-random.js";

/** A fault of one direction of a link, as it appears through TCP. `{}` is a healthy link. */
export type LinkFault = Readonly<{
  /** No packet passes. The sender does not notice until its connection times out. */
  isCut?: boolean;
  delayMs?: number;
  /** The chance that a transmission is lost. The frame and all behind it wait for the retransmission. */
  lossChance?: number;
  /** A larger frame never passes, and blocks those behind it. */
  frameBytesMax?: number;
  /** The bandwidth of each connection. */
  bytesPerSecond?: number;
  /** Urgent frames always take the link's second connection. Otherwise they do only while the first is backlogged. */
  hasUrgentLane?: boolean;
  /** The fault comes and goes, beginning with a faulty period. */
  flap?: Readonly<{ faultyMs: number; healthyMs: number }>;
}>;

/** Linux's minimum retransmission timeout, which doubles with each attempt. */
const retransmitMs = 200;
/** The transport's keep-alive interval plus its timeout. */
const connectionTimeoutMs = 7000;
const packetBytes = 1500;
const backlogBytes = 256 * 1024;

/** `dueMs` is the arrival time without losses, and `stallMs` the time that lost transmissions add to it. */
type Frame = Readonly<{ bytes: number; dueMs: number; stallMs: number; arrive: () => void }>;
type Channel = { frames: Frame[]; bytes: number; timer: Timer | undefined };
type Ports = Readonly<{ clock: Clock; random: SimulatedRandom; timedOut: () => void }>;

/**
 * One direction of the network path between two members. It has two connections (channels), one for ordered and one for
 * urgent frames, each of which delivers in order or not at all.
 */
export class SimulatedLink {
  readonly #ports: Ports;
  readonly #channels: Record<MessageUrgency, Channel> = {
    ordered: { frames: [], bytes: 0, timer: undefined },
    urgent: { frames: [], bytes: 0, timer: undefined },
  };
  #fault: LinkFault = {};
  /** When the current fault was set. */
  #sinceMs = 0;
  #hasTimedOut = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** The connections have timed out, and no new ones can be made yet. */
  get isDown(): boolean {
    this.#hasTimedOut &&= this.blocks(0);
    return this.#hasTimedOut;
  }

  setFault(fault: LinkFault): void {
    this.#fault = fault;
    this.#sinceMs = this.#ports.clock.monotonicMs();
  }

  /** Whether the current fault keeps a frame of this size from passing. */
  blocks(bytes: number): boolean {
    const { isCut = false, frameBytesMax = Number.POSITIVE_INFINITY } = this.#current();
    return isCut || bytes > frameBytesMax;
  }

  /** Carries a chunk of a snapshot, which has a connection of its own. */
  sendChunk({ bytes, delayMs }: Readonly<{ bytes: number; delayMs: number }>, arrive: () => void): void {
    this.#ports.clock.after(delayMs + (this.#current().delayMs ?? 0) + this.#randomStallMs(), () =>
      this.#pace({ timer: undefined }, bytes, arrive),
    );
  }

  /** The connection that a frame takes. A "separate" frame always takes the second, urgent one. */
  channelOf(urgency: MessageUrgency | "separate"): MessageUrgency {
    if (urgency === "separate") return "urgent";
    return this.#fault.hasUrgentLane === true || this.#channels.ordered.bytes > backlogBytes ? urgency : "ordered";
  }

  /** @param frame `delayMs` is its travel time on a healthy link. @returns false while the link is down. */
  send(frame: Readonly<{ channel: MessageUrgency; bytes: number; delayMs: number }>, arrive: () => void): boolean {
    if (this.isDown) return false;
    const { bytes } = frame;
    const channel = this.#channels[frame.channel];
    const dueMs = this.#ports.clock.monotonicMs() + frame.delayMs + (this.#current().delayMs ?? 0);
    channel.bytes += bytes;
    if (channel.frames.push({ bytes, dueMs, stallMs: this.#randomStallMs(), arrive }) === 1) this.#awaitFirst(channel);
    return true;
  }

  /** Closes both connections, and loses what they hold. */
  reset(): void {
    for (const channel of Object.values(this.#channels)) {
      channel.timer?.cancel();
      channel.frames = [];
      channel.bytes = 0;
    }
  }

  /** The fault that applies now, which is none during the healthy periods of a flapping link. */
  #current(): LinkFault {
    const { flap } = this.#fault;
    if (flap === undefined) return this.#fault;
    const phaseMs = (this.#ports.clock.monotonicMs() - this.#sinceMs) % (flap.faultyMs + flap.healthyMs);
    return phaseMs < flap.faultyMs ? this.#fault : {};
  }

  #randomStallMs(): number {
    const { lossChance = 0 } = this.#current();
    let stallMs = 0;
    while (stallMs < connectionTimeoutMs && this.#ports.random.chance(lossChance)) stallMs = 2 * stallMs + retransmitMs;
    return stallMs;
  }

  /** Applies the bandwidth limit packet by packet, so that a backlog passes as soon as the limit is lifted. */
  #pace(channel: Pick<Channel, "timer">, bytes: number, done: () => void): void {
    const { bytesPerSecond } = this.#current();
    if (bytesPerSecond === undefined || bytes <= 0) return done();
    const packetMs = (1000 * Math.min(bytes, packetBytes)) / bytesPerSecond;
    channel.timer = this.#ports.clock.after(packetMs, () => this.#pace(channel, bytes - packetBytes, done));
  }

  #awaitFirst(channel: Channel): void {
    const { clock } = this.#ports;
    const [first] = channel.frames;
    if (first === undefined) return;
    channel.timer = clock.after(first.dueMs - clock.monotonicMs(), () => this.#attempt(channel, first, 0));
  }

  /** Delivers or retransmits the channel's first frame, which has been held up for `stalledMs` so far. */
  #attempt(channel: Channel, frame: Frame, stalledMs: number): void {
    const { clock } = this.#ports;
    const nextMs = Math.min(2 * stalledMs + retransmitMs, connectionTimeoutMs);
    const retry = (): void => this.#attempt(channel, frame, nextMs);
    if (stalledMs >= connectionTimeoutMs) {
      this.reset();
      this.#hasTimedOut = true;
      this.#ports.timedOut();
    } else if (this.blocks(frame.bytes)) {
      channel.timer = clock.after(nextMs - stalledMs, retry);
    } else if (stalledMs < frame.stallMs && this.#current().lossChance !== undefined) {
      // The frame's retransmissions began while it waited for earlier frames.
      channel.timer = clock.after(frame.dueMs + nextMs - clock.monotonicMs(), retry);
    } else {
      this.#pace(channel, frame.bytes, () => {
        channel.frames.shift();
        channel.bytes -= frame.bytes;
        this.#awaitFirst(channel);
        frame.arrive();
      });
    }
  }
}
