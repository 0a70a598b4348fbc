import {
  type Clock,
  type MemberId,
  type MessageUrgency,
  type PeerAddress,
  PeerError,
  type PeerNetwork,
  type PeerReceiver,
  type PeerStatus,
  type SnapshotSource,
} from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { type LinkFault, SimulatedLink } from "./simulated-link.js";
import type { SimulatedRandom } from "./simulated-random.js";
import { type SnapshotRoute, SimulatedSnapshotTransfer } from "./simulated-snapshot-transfer.js";

/** The faults of the whole network. Chances are probabilities from 0 to 1. */
export type NetworkFaults = Readonly<{
  dropChance: number;
  repeatChance: number;
  /** Each frame's delay is drawn from this range, so frames can overtake each other. */
  delayMsMin: number;
  delayMsMax: number;
  /** The chance that a frame is delayed by up to `lateMs` more. Default 0. */
  lateChance?: number;
  lateMs?: number;
  /** How often the stream of a snapshot breaks, per chunk. Never when absent. */
  breakChance?: number;
}>;

/** A network that loses nothing and delivers every frame after one millisecond. */
export const reliableNetwork: NetworkFaults = { dropChance: 0, repeatChance: 0, delayMsMin: 1, delayMsMax: 1 };

/** Delivers an event to a member: runs it now, or queues it while the member is paused. */
export type ArrivalGate = (run: () => void) => void;

/** The times at which a refused connection is reported, counted from the first attempt to reconnect. */
const refusalReportsMs = [0, 25, 100, 300];

type Endpoint = {
  readonly member: MemberId;
  readonly deliveryHook: ArrivalGate;
  receiver: PeerReceiver | undefined;
  peers: ReadonlySet<MemberId>;
  /**
   * The members that have sent to this one. It may respond to them, as the real network does on their inbound streams.
   */
  readonly callers: Set<MemberId>;
  isGone: boolean;
};

/** The network between simulated members. It drops, delays, repeats and reorders frames, and breaks links and streams; the seed decides. */
export class SimulatedNetwork {
  readonly #clock: Clock;
  readonly #random: SimulatedRandom;
  readonly #endpoints = new Map<MemberId, Endpoint>();
  /** The side of the current partition that each member is on. Unlisted members are in group 0. */
  readonly #groups = new Map<MemberId, number>();
  /** The directions that are cut, each as "from>to". */
  readonly #cut = new Set<string>();
  readonly #closedPorts = new Set<MemberId>();
  readonly #links = new Map<MemberId, Map<MemberId, SimulatedLink>>();
  #faults: NetworkFaults;
  #sent = 0;
  #delivered = 0;
  #snapshots = 0;

  constructor(faults: NetworkFaults, ports: { clock: Clock; random: SimulatedRandom }) {
    this.#faults = faults;
    this.#clock = ports.clock;
    this.#random = ports.random;
  }

  /** Frames sent, frames delivered (a duplicate counts twice), and snapshots delivered completely. */
  get counts(): Readonly<{ sent: number; delivered: number; snapshots: number }> {
    return { sent: this.#sent, delivered: this.#delivered, snapshots: this.#snapshots };
  }

  /**
   * Returns a member's view of the network. A restarted member joins again, which disconnects its previous incarnation.
   * A member can send only to its configured peers, and to members that have sent to it.
   */
  join(member: MemberId, deliveryHook: ArrivalGate = (run) => run()): PeerNetwork {
    this.leave(member);
    const endpoint: Endpoint = {
      member,
      deliveryHook,
      receiver: undefined,
      peers: new Set(),
      callers: new Set(),
      isGone: false,
    };
    this.#endpoints.set(member, endpoint);
    return {
      setPeers: (peers: readonly PeerAddress[]) => {
        endpoint.peers = new Set(peers.map((peer) => peer.member));
      },
      send: (to, parts, urgency = "ordered") => this.#send(endpoint, to, parts, urgency),
      sendSeparately: (to, parts) => this.#send(endpoint, to, parts, "separate"),
      sendSnapshot: (to, snapshot, done) => this.#sendSnapshot(endpoint, to, snapshot, done),
      ask: (to, request, { timeoutMs }) => this.#request(endpoint, { to, request, timeoutMs }),
      // `suspect` asks the real network to replace the connection to a silent peer. A simulated link has none.
      suspect: () => {},
      // Probes whether the peer responds to a tiny request. A rejection of the request is a response too.
      passesSmallPackets: (to, timeoutMs) =>
        this.#request(endpoint, { to, request: Uint8Array.of(0), timeoutMs }).then(
          () => true,
          (error: unknown) => error instanceof PeerError && error.fault.code === "peer/refused",
        ),
      receive: (next) => {
        endpoint.receiver = next;
      },
      status: (to) => (endpoint.peers.has(to) ? this.#status(member, to) : undefined),
    };
  }

  /**
   * Disconnects a member. Frames to it are lost, including those in flight, and its peers are notified.
   * @param isRefusing true if its machine still runs and refuses connections.
   */
  leave(member: MemberId, { isRefusing = false }: { isRefusing?: boolean } = {}): void {
    const endpoint = this.#endpoints.get(member);
    if (endpoint === undefined) return;
    endpoint.isGone = true;
    this.#endpoints.delete(member);
    for (const links of this.#links.values()) links.get(member)?.reset();
    this.#reportLosses((_, to) => to === member);
    if (!isRefusing) return;
    for (const peer of this.#endpoints.keys()) {
      this.#reportRefusals(peer, member, () => !this.#endpoints.has(member) && !this.isCut(member, peer));
    }
  }

  /**
   * Like a firewall that rejects: `to` runs, but `from` finds its connections refused and receives
   * nothing from it, until `heal`. With `isOneWay`, frames of `from` still arrive.
   */
  reject(from: MemberId, to: MemberId, { isOneWay = false }: { isOneWay?: boolean } = {}): void {
    this.cut(to, from);
    if (!isOneWay) this.cut(from, to);
    this.#reportRefusals(from, to, () => this.isCut(to, from));
  }

  /**
   * Like a firewall in front of a member's peer port, until `heal`: the others lose their connections
   * to it and get no new ones. Its own connections still carry everything, in both directions.
   */
  closePort(member: MemberId): void {
    if (this.#closedPorts.has(member)) return;
    this.#closedPorts.add(member);
    this.#reportLosses((from, to) => to === member || (from === member && this.#closedPorts.has(to)));
  }

  setFaults(faults: NetworkFaults): void {
    this.#faults = faults;
  }

  /** Partitions the network, so that members reach only their own group. Unlisted members form one more group. */
  partition(groups: readonly (readonly MemberId[])[]): void {
    const before = new Map(this.#groups);
    this.#groups.clear();
    for (const [number, group] of groups.entries()) for (const member of group) this.#groups.set(member, number + 1);
    const wasTogether = (a: MemberId, b: MemberId): boolean => (before.get(a) ?? 0) === (before.get(b) ?? 0);
    this.#reportLosses((from, to) => wasTogether(from, to) && this.#isPartitioned(from, to));
  }

  /** Cuts one direction only. */
  cut(from: MemberId, to: MemberId): void {
    if (this.#cut.has(`${from}>${to}`)) return;
    this.#cut.add(`${from}>${to}`);
    this.#reportLosses((sender, receiver) => sender === from && receiver === to);
  }

  /**
   * Replaces the fault of one direction; `{}` ends it. From the first call on, that direction behaves
   * like TCP: frames are not dropped, repeated or reordered, but wait for their retransmission, also
   * after the fault has ended. A connection that is blocked for seven seconds is lost with its frames.
   */
  impair(from: MemberId, to: MemberId, fault: LinkFault): void {
    const timedOut = (): void => this.#reportLosses((sender, receiver) => sender === from && receiver === to);
    const links = this.#links.getOrInsertComputed(from, () => new Map());
    const link = links.getOrInsertComputed(
      to,
      () => new SimulatedLink({ clock: this.#clock, random: this.#random, timedOut }),
    );
    link.setFault(fault);
  }

  /** Restores all links and ends the faults of `impair`. Those of `setFaults` stay. */
  heal(): void {
    for (const links of this.#links.values()) for (const link of links.values()) link.setFault({});
    this.#groups.clear();
    this.#cut.clear();
    this.#closedPorts.clear();
  }

  /** True if no frame can pass in this direction. */
  isCut(from: MemberId, to: MemberId): boolean {
    const isUnconnected = this.#closedPorts.has(from) && this.#closedPorts.has(to);
    if (this.#link(from, to)?.isDown === true) return true;
    return isUnconnected || this.#isPartitioned(from, to) || this.#cut.has(`${from}>${to}`);
  }

  #link(from: MemberId, to: MemberId): SimulatedLink | undefined {
    return this.#links.get(from)?.get(to);
  }

  /** The urgency "separate" always takes a link's second connection, so the frame does not wait behind ordered ones. */
  #send(endpoint: Endpoint, to: MemberId, parts: readonly Uint8Array[], urgency: MessageUrgency | "separate"): boolean {
    if (endpoint.isGone || !(endpoint.peers.has(to) || endpoint.callers.has(to))) return false;
    this.#sent += 1;
    const frame = Buffer.concat(parts);
    const link = this.#link(endpoint.member, to);
    if (link !== undefined) {
      const sent = { channel: link.channelOf(urgency), bytes: frame.length, delayMs: this.#delayMs() };
      return link.send(sent, () => this.#deliver(endpoint.member, to, frame));
    }
    const { dropChance, repeatChance } = this.#faults;
    const isDropped = this.#random.chance(dropChance);
    const copies = this.#random.chance(repeatChance) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      const delayMs = this.#delayMs();
      if (!isDropped) this.#clock.after(delayMs, () => this.#deliver(endpoint.member, to, frame));
    }
    return true;
  }

  #delayMs(): number {
    const { delayMsMin, delayMsMax, lateChance = 0, lateMs = 0 } = this.#faults;
    const delayMs = delayMsMin + this.#random.fraction() * (delayMsMax - delayMsMin);
    return this.#random.chance(lateChance) ? delayMs + this.#random.fraction() * lateMs : delayMs;
  }

  #deliver(from: MemberId, to: MemberId, frame: Uint8Array): void {
    // Check at delivery, so that frames that were in flight when the link broke are lost too.
    const endpoint = this.#endpoints.get(to);
    if (this.isCut(from, to) || endpoint === undefined) return;
    endpoint.deliveryHook(() => {
      if (endpoint.isGone) return;
      this.#delivered += 1;
      endpoint.callers.add(from);
      // A frame is valid only during the call. Overwrite it afterwards, to expose receivers that keep it.
      const borrowed = new Uint8Array(frame);
      endpoint.receiver?.message(from, borrowed);
      borrowed.fill(0xee);
    });
  }

  /** Notifies the senders on all broken links, after a network delay. */
  #reportLosses(isBroken: (from: MemberId, to: MemberId) => boolean): void {
    for (const endpoint of this.#endpoints.values()) {
      for (const peer of endpoint.peers) {
        if (!isBroken(endpoint.member, peer)) continue;
        this.#clock.after(this.#delayMs(), () => this.#runAt(endpoint, () => endpoint.receiver?.linkLost(peer)));
      }
    }
  }

  #reportRefusals(at: MemberId, peer: MemberId, isRefusing: () => boolean): void {
    const endpoint = this.#endpoints.get(at);
    if (endpoint === undefined || !endpoint.peers.has(peer)) return;
    const firstMs = this.#delayMs() + this.#delayMs();
    for (const laterMs of refusalReportsMs) {
      this.#clock.after(firstMs + laterMs, () => {
        if (isRefusing()) this.#runAt(endpoint, () => endpoint.receiver?.connectionRefused?.(peer));
      });
    }
  }

  #runAt(endpoint: Endpoint, run: () => void): void {
    endpoint.deliveryHook(() => {
      if (!endpoint.isGone) run();
    });
  }

  #sendSnapshot(
    endpoint: Endpoint,
    to: MemberId,
    snapshot: SnapshotSource,
    done: (isDelivered: boolean) => void,
  ): void {
    const link = (): SimulatedLink | undefined => this.#link(endpoint.member, to);
    const route: SnapshotRoute = {
      isOpen: () => !endpoint.isGone && !this.isCut(endpoint.member, to) && link()?.blocks(snapshot.sizeBytes) !== true,
      breaks: () => this.#random.chance(this.#faults.breakChance ?? 0),
      afterTransit: (run, bytes = 0) => {
        const impaired = link();
        if (impaired === undefined) this.#clock.after(this.#delayMs(), run);
        else impaired.sendChunk({ bytes, delayMs: this.#delayMs() }, run);
      },
      atSender: (run) => this.#runAt(endpoint, run),
      receiver: () => {
        const receiving = this.#endpoints.get(to);
        if (receiving === undefined) return undefined;
        return {
          isGone: () => receiving.isGone,
          run: (run) => this.#runAt(receiving, run),
          begin: (header, sizeBytes) => receiving.receiver?.snapshot(endpoint.member, header, sizeBytes),
        };
      },
      delivered: () => {
        this.#snapshots += 1;
      },
    };
    if (endpoint.peers.has(to)) {
      new SimulatedSnapshotTransfer(snapshot, route, done).start();
      return;
    }
    this.#clock.after(0, () => {
      snapshot.close();
      done(false);
    });
  }

  #request(
    endpoint: Endpoint,
    { to, request, timeoutMs }: { to: MemberId; request: Uint8Array; timeoutMs: number },
  ): Promise<Uint8Array> {
    if (!(endpoint.peers.has(to) || endpoint.callers.has(to)))
      return Promise.reject(new PeerError({ code: "peer/unknown", member: to }));
    return new Promise((resolve, reject) => {
      const fail = (error: PeerError): void => this.#runAt(endpoint, () => reject(error));
      const timer = this.#clock.after(timeoutMs, () => fail(new PeerError({ code: "peer/timeout", member: to })));
      const respond = (bytes: number, run: () => void): void => {
        this.#transmit(this.#link(to, endpoint.member), bytes, () => {
          if (this.isCut(to, endpoint.member)) return;
          timer.cancel();
          this.#runAt(endpoint, run);
        });
      };
      this.#transmit(this.#link(endpoint.member, to), request.length, () => {
        const target = this.#endpoints.get(to);
        if (target?.receiver === undefined || this.isCut(endpoint.member, to)) {
          timer.cancel();
          fail(new PeerError({ code: "peer/unreachable", member: to, reason: "no link" }));
          return;
        }
        const { receiver } = target;
        this.#runAt(target, () => {
          receiver.answer(endpoint.member, request).then(
            (response) => respond(response.length, () => resolve(response)),
            (error: unknown) => {
              const reason = messageOf(error);
              respond(reason.length, () => reject(new PeerError({ code: "peer/refused", member: to, reason })));
            },
          );
        });
      });
    });
  }

  /** Transmits a request or its response. `run` must check whether the link is cut. */
  #transmit(link: SimulatedLink | undefined, bytes: number, run: () => void): void {
    const isLost = this.#random.chance(this.#faults.dropChance);
    const delayMs = this.#delayMs();
    if (link?.send({ channel: "urgent", bytes, delayMs }, run) === true) return;
    if (!isLost) this.#clock.after(delayMs, run);
  }

  #status(from: MemberId, to: MemberId): PeerStatus {
    const isReachable = this.#endpoints.has(to) && !this.isCut(from, to) && !this.isCut(to, from);
    const isConnected = isReachable && !this.#closedPorts.has(to);
    const isInbound = isReachable && !this.#closedPorts.has(from);
    const receiver = isConnected || isInbound ? this.#endpoints.get(to)?.receiver : undefined;
    return {
      isConnected,
      activeSinceMs: isConnected ? 0 : undefined,
      inboundSinceMs: isInbound ? 0 : undefined,
      roundTripMs: isConnected ? 2 : undefined,
      clockDifferenceMs: isConnected ? 0 : undefined,
      capabilities: receiver && (receiver.capabilities ?? []),
    };
  }

  #isPartitioned(from: MemberId, to: MemberId): boolean {
    return (this.#groups.get(from) ?? 0) !== (this.#groups.get(to) ?? 0);
  }
}
