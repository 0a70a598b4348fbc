import { type MemberId, PeerError, type PeerNetwork, type SnapshotSource } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { type NetworkFaults, SimulatedClock, SimulatedNetwork, SimulatedRandom } from "../src/index.js";
import { reliableNetwork } from "../src/simulated-network.js";

const [a, b] = [1n, 2n] as [MemberId, MemberId];

type World = {
  clock: SimulatedClock;
  network: SimulatedNetwork;
  /** Of the first member. */
  port: PeerNetwork;
  /** First bytes of the frames that the second member got. */
  got: number[];
  /** Links whose loss the first member heard of. */
  lost: MemberId[];
  /** Bytes of a snapshot that the second member has, and how often it was begun, finished and broken off. */
  sink: { bytes: number[]; begun: number; finished: number; aborted: number };
};

/** Two members: the first asks and sends, the second answers with what it was asked, or fails when that is nothing. */
function build(faults: NetworkFaults = reliableNetwork): World {
  const clock = new SimulatedClock();
  const network = new SimulatedNetwork(faults, { clock, random: new SimulatedRandom(3) });
  const got: number[] = [];
  const lost: MemberId[] = [];
  const sink = { bytes: [] as number[], begun: 0, finished: 0, aborted: 0 };
  const port = network.join(a);
  port.setPeers([{ member: b, urls: [] }]);
  port.receive({
    message: () => {},
    linkLost: (member) => lost.push(member),
    snapshot: () => undefined,
    answer: (_, request) => Promise.resolve(request),
  });
  network.join(b).receive({
    message: (_, payload) => got.push(payload[0] as number),
    linkLost: () => {},
    snapshot: (_, header) => {
      if (header.length === 0) return undefined;
      sink.begun += 1;
      return {
        receivedBytes: sink.bytes.length,
        write: async (chunk) => void sink.bytes.push(...chunk),
        finish: async () => void sink.finished++,
        abort: () => void sink.aborted++,
      };
    },
    answer: async (_, request) => {
      if (request.length === 0) throw new Error("nothing asked");
      return request;
    },
  });
  return { clock, network, port, got, lost, sink };
}

/** Ten bytes, two at a time. */
function buildSnapshot(header = [1]): SnapshotSource & { closed: number } {
  return {
    header: new Uint8Array(header),
    sizeBytes: 10,
    closed: 0,
    async *chunks(fromByte) {
      for (let byte = fromByte; byte < 10; byte += 2) yield new Uint8Array([byte, byte + 1]);
    },
    close() {
      this.closed += 1;
    },
  };
}

describe("SimulatedNetwork", () => {
  it("carries frames", async () => {
    const { clock, port, got } = build();
    expect(port.send(b, [new Uint8Array([7]), new Uint8Array([8])])).toBe(true);
    expect(got).toEqual([]);
    await clock.advance(1);
    expect(got).toEqual([7]);
  });

  it("drops, repeats and reorders", async () => {
    const { clock, port, got } = build({ dropChance: 0.2, repeatChance: 0.2, delayMsMin: 1, delayMsMax: 50 });
    for (let turn = 0; turn < 100; turn++) port.send(b, [new Uint8Array([turn])]);
    await clock.advance(50);
    const different = new Set(got).size;
    expect(different).toBeLessThan(100);
    expect(got.length).toBeGreaterThan(different);
    expect(got).not.toEqual([...got].sort((x, y) => x - y));
  });

  it("loses frames between partitions, into a cut and to members that left, also those on the way", async () => {
    const { clock, network, port, got } = build();
    port.send(b, [new Uint8Array([1])]);
    network.partition([[a]]);
    await clock.advance(5);
    network.heal();
    network.cut(a, b);
    port.send(b, [new Uint8Array([2])]);
    await clock.advance(5);
    network.heal();
    port.send(b, [new Uint8Array([3])]);
    await clock.advance(5);
    network.leave(b);
    port.send(b, [new Uint8Array([4])]);
    await clock.advance(5);
    expect(got).toEqual([3]);
    expect(network.counts).toEqual({ sent: 4, delivered: 1, snapshots: 0 });
  });

  it("speaks to the peers that were named, and to nobody else", async () => {
    const { clock, port, got } = build();
    port.setPeers([]);
    expect(port.send(b, [new Uint8Array([7])])).toBe(false);
    await expect(port.ask(b, new Uint8Array([1]), { timeoutMs: 10 })).rejects.toThrow(PeerError);
    expect(port.status(b)).toBeUndefined();
    port.setPeers([{ member: b, urls: [] }]);
    expect(port.status(b)?.isConnected).toBe(true);
    await clock.advance(5);
    expect(got).toEqual([]);
  });

  it("answers those who have spoken to it, named or not", async () => {
    const { clock, network, port } = build();
    const other = network.join(b);
    const heard: number[] = [];
    const silent = { linkLost: () => {}, snapshot: () => undefined, answer: () => Promise.reject(new Error("no")) };
    port.receive({ ...silent, message: (_, payload) => heard.push(payload[0] as number) });
    expect(other.send(a, [new Uint8Array([1])])).toBe(false);
    port.send(b, [new Uint8Array([2])]);
    await clock.advance(2);
    expect(other.send(a, [new Uint8Array([3])])).toBe(true);
    await clock.advance(2);
    expect(heard).toEqual([3]);
  });

  it("tells of a member that is gone", async () => {
    const { clock, network, lost } = build();
    network.leave(b);
    await clock.advance(5);
    expect(lost).toEqual([b]);
  });

  it("tells of links that are lost, once", async () => {
    const { clock, network, lost } = build();
    network.partition([[a], [b]]);
    await clock.advance(5);
    network.partition([[b]]);
    await clock.advance(5);
    expect(lost).toEqual([b]);
    network.heal();
    network.cut(b, a);
    network.cut(a, b);
    network.cut(a, b);
    await clock.advance(5);
    expect(lost).toEqual([b, b]);
  });

  it("holds frames up for a long time", async () => {
    const { clock, port, got } = build({ ...reliableNetwork, lateChance: 0.5, lateMs: 1000 });
    for (let turn = 0; turn < 50; turn++) port.send(b, [new Uint8Array([turn])]);
    await clock.advance(1);
    expect(got.length).toBeLessThan(40);
    await clock.advance(1000);
    expect(new Set(got).size).toBe(50);
  });

  it("carries a question and its answer, or says why not", async () => {
    const { clock, network, port } = build();
    const outcomes: string[] = [];
    const ask = async (request: number[], timeoutMs: number): Promise<void> => {
      const asked = port.ask(b, new Uint8Array(request), { timeoutMs });
      asked.then(
        (response) => outcomes.push(`answer ${response}`),
        (error: unknown) => outcomes.push((error as PeerError).fault.code),
      );
      await clock.advance(20);
    };
    await ask([5], 10);
    await ask([], 10);
    await ask([5], 1);
    network.cut(a, b);
    await ask([5], 10);
    network.heal();
    network.cut(b, a);
    await ask([5], 10);
    expect(outcomes).toEqual(["answer 5", "peer/refused", "peer/timeout", "peer/unreachable", "peer/timeout"]);
  });

  it("carries a snapshot, and goes on where a broken stream ended", async () => {
    const outcomes = new Set<string>();
    for (let seed = 0; seed < 20; seed++) {
      const { clock, network, port, sink } = build({ ...reliableNetwork, breakChance: 0.15 });
      for (let draw = 0; draw < seed; draw++) port.send(b, []);
      const snapshot = buildSnapshot();
      const told: boolean[] = [];
      port.sendSnapshot(b, snapshot, (isDelivered) => told.push(isDelivered));
      await clock.advance(100);
      expect([told.length, snapshot.closed, sink.begun]).toEqual([1, 1, sink.finished + sink.aborted]);
      if (told[0] === true) expect(sink.bytes).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
      expect(network.counts.snapshots).toBe(told[0] === true ? 1 : 0);
      outcomes.add(`${told[0]} ${sink.begun}`);
    }
    expect([...outcomes].sort()).toEqual(["false 3", "true 1", "true 2", "true 3"]);
  });

  it("says when a snapshot is refused, or nobody is there", async () => {
    const { clock, network, port } = build();
    const told: boolean[] = [];
    const snapshots = [buildSnapshot([]), buildSnapshot(), buildSnapshot()];
    port.sendSnapshot(b, snapshots[0] as SnapshotSource, (isDelivered) => told.push(isDelivered));
    await clock.advance(100);
    network.leave(b);
    port.sendSnapshot(b, snapshots[1] as SnapshotSource, (isDelivered) => told.push(isDelivered));
    await clock.advance(100);
    port.setPeers([]);
    port.sendSnapshot(b, snapshots[2] as SnapshotSource, (isDelivered) => told.push(isDelivered));
    expect(told.length).toBe(2);
    await clock.advance(100);
    expect([told, snapshots.map(({ closed }) => closed)]).toEqual([
      [false, false, false],
      [1, 1, 1],
    ]);
  });
});

describe("an impaired link", () => {
  const frame = (first: number, bytes = 1): Uint8Array[] => [new Uint8Array(bytes).fill(first)];

  it("holds frames during a silent cut, and delivers them at the next retransmission", async () => {
    const { clock, network, port, got, lost } = build();
    network.impair(a, b, { isCut: true });
    for (const first of [1, 2]) port.send(b, frame(first));
    await clock.advance(700);
    network.heal();
    await clock.advance(700);
    expect(got).toEqual([]);
    await clock.advance(1);
    expect([got, lost]).toEqual([[1, 2], []]);
  });

  it("loses the connection and its frames in a long cut, and connects again after it", async () => {
    const { clock, network, port, got, lost } = build();
    network.impair(a, b, { isCut: true });
    port.send(b, frame(1));
    await clock.advance(7010);
    expect([lost, port.send(b, frame(2)), port.status(b)?.isConnected]).toEqual([[b], false, false]);
    network.impair(a, b, {});
    port.send(b, frame(3));
    await clock.advance(1);
    expect(got).toEqual([3]);
  });

  it("turns loss into stalls, and keeps the order", async () => {
    const { clock, network, port, got } = build();
    network.impair(a, b, { lossChance: 0.15 });
    const sent = Array.from({ length: 100 }, (_, index) => index);
    for (const first of sent) port.send(b, frame(first));
    await clock.advance(200);
    expect(got.length).toBeLessThan(50);
    await clock.advance(7000);
    expect(got).toEqual(sent);
  });

  it.each([
    { hasUrgentLane: false, bytes: 2000, expected: [1] },
    { hasUrgentLane: false, bytes: 300_000, expected: [1, 4] },
    { hasUrgentLane: true, bytes: 2000, expected: [1, 4] },
  ])("blocks what follows a large frame on its connection: %o", async ({ hasUrgentLane, bytes, expected }) => {
    const { clock, network, port, got } = build();
    network.impair(a, b, { frameBytesMax: 1400, hasUrgentLane });
    for (const parts of [frame(1), frame(2, bytes), frame(3)]) port.send(b, parts);
    port.send(b, frame(4), "urgent");
    await clock.advance(5000);
    expect(got).toEqual(expected);
  });

  it("adds delay and transmission time", async () => {
    const { clock, network, port, got } = build();
    network.impair(a, b, { delayMs: 50, bytesPerSecond: 10_000 });
    for (const first of [1, 2]) port.send(b, frame(first, 1000));
    await clock.runUntil(() => got.length === 2);
    expect(clock.monotonicMs()).toBe(251);
    port.send(b, frame(3, 1_000_000));
    await clock.advance(1000);
    network.heal();
    await clock.advance(150);
    expect(got).toEqual([1, 2, 3]);
  });

  it("flaps", async () => {
    const { clock, network, port, got } = build();
    network.impair(a, b, { isCut: true, flap: { faultyMs: 500, healthyMs: 500 } });
    port.send(b, frame(1));
    await clock.advance(1000);
    port.send(b, frame(2));
    await clock.advance(500);
    expect(got).toEqual([1]);
  });

  it("affects answers and snapshots too", async () => {
    const { clock, network, port } = build();
    network.impair(b, a, { isCut: true });
    network.impair(a, b, { frameBytesMax: 5 });
    const results: unknown[] = [];
    port.sendSnapshot(b, buildSnapshot(), (isDelivered) => results.push(isDelivered));
    port.ask(b, new Uint8Array(1), { timeoutMs: 500 }).catch((error: PeerError) => results.push(error.code));
    await clock.advance(500);
    expect(results).toEqual([false, "peer/timeout"]);
  });
});
