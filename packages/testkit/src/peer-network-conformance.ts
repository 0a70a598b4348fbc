import type { MemberId, PeerNetwork, PeerReceiver, SnapshotSource } from "@quorate/common";
import { type SnapshotSink, withCode } from "@quorate/common/internal";
import { describe, expect, it } from "vitest";

/** The implementation under test: a network without faults. */
export type PeerNetworksUnderTest = Readonly<{
  /** The networks of members 1 and 2, which are connected peers. */
  networks: readonly [PeerNetwork, PeerNetwork];
  /** Lets time pass until the condition holds. */
  until: (condition: () => boolean) => Promise<void>;
}>;

const [one, two, unknownMember] = [1n, 2n, 99n] as [MemberId, MemberId, MemberId];
const header = new Uint8Array([7, 7]);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array): string => new TextDecoder().decode(value);

/** Creates a receiver that records all messages. */
function collect(changes: Partial<PeerReceiver> = {}): PeerReceiver & { readonly messages: string[] } {
  const messages: string[] = [];
  return {
    messages,
    message: (from, frame) => void messages.push(`${from} ${text(frame)}`),
    linkLost: () => {},
    snapshot: () => undefined,
    answer: (from, request) => Promise.resolve(bytes(`${from} asked ${text(request)}`)),
    ...changes,
  };
}

/** A snapshot to send, and the events of its transfer in order. */
type TransferRecord = { readonly events: string[]; readonly source: SnapshotSource };

function snapshotOf(contents: Uint8Array): TransferRecord {
  const events: string[] = [];
  const source: SnapshotSource = {
    header,
    sizeBytes: contents.length,
    async *chunks(fromByte) {
      events.push(`read from ${fromByte}`);
      for (let at = fromByte; at < contents.length; at += 100) yield contents.slice(at, at + 100);
    },
    close: () => void events.push("closed"),
  };
  return { events, source };
}

function sinkOf(transfer: TransferRecord, received: Uint8Array[], receivedBytes: number): SnapshotSink {
  return {
    receivedBytes,
    write: async (chunk) => void received.push(chunk),
    finish: async () => void transfer.events.push("finished"),
    abort: () => void transfer.events.push("aborted"),
  };
}

type MakeNetworks = () => Promise<PeerNetworksUnderTest>;

/**
 * Tests the contract of `PeerNetwork`, which the real and the simulated one must both meet. `make` is called for each
 * test.
 */
export function peerNetworkConformance(name: string, make: MakeNetworks): void {
  describe(`PeerNetwork, ${name}`, () => {
    testMessages(make);
    testSnapshots(make);
  });
}

function testMessages(make: MakeNetworks): void {
  describe("messages and questions", () => {
    it("carries messages in their order, whole, and says who sent them", async () => {
      const { networks, until } = await make();
      const receivers = [collect(), collect()] as const;
      for (const index of [0, 1] as const) networks[index].receive(receivers[index]);
      for (let count = 0; count < 50; count++) {
        expect(networks[0].send(two, [bytes("m"), new Uint8Array(0), bytes(String(count))])).toBe(true);
      }
      expect(networks[1].send(one, [bytes("back")], "urgent")).toBe(true);
      expect(receivers[1].messages).toEqual([]); // never within the call
      await until(() => receivers[1].messages.length === 50 && receivers[0].messages.length === 1);
      expect(receivers[1].messages).toEqual(Array.from({ length: 50 }, (_, count) => `1 m${count}`));
      expect(receivers[0].messages).toEqual(["2 back"]);
    });

    it("knows its peers, and speaks to nobody else", async () => {
      const { networks } = await make();
      const [network] = networks;
      expect(network.status(two)?.isConnected).toBe(true);
      expect([network.status(unknownMember), network.send(unknownMember, [bytes("x")])]).toEqual([undefined, false]);
      network.setPeers([]);
      expect(network.status(two)).toBeUndefined();
    });

    it("carries questions and answers, and says why there is none", async () => {
      const { networks, until } = await make();
      networks[1].receive(
        collect({
          answer: (from, request) => {
            if (text(request) === "no") return Promise.reject(withCode("testkit/refused", new Error("not here")));
            if (text(request) === "wait") return new Promise(() => {});
            return Promise.resolve(bytes(`${from} asked ${text(request)}`));
          },
        }),
      );
      const outcomes = new Map<string, unknown>();
      for (const request of ["why", "no", "wait"]) {
        const asked = networks[0].ask(two, bytes(request), { timeoutMs: request === "wait" ? 30 : 60_000 });
        asked.then(
          (response) => outcomes.set(request, text(response)),
          (error: { fault: unknown }) => outcomes.set(request, error.fault),
        );
      }
      networks[0]
        .ask(unknownMember, bytes("?"), { timeoutMs: 1000 })
        .catch((error) => outcomes.set("nobody", error.fault));
      await until(() => outcomes.size === 4);
      expect(outcomes.get("why")).toBe("1 asked why");
      expect(outcomes.get("no")).toMatchObject({ code: "peer/refused", member: two, reason: "not here" });
      expect(outcomes.get("wait")).toMatchObject({ code: "peer/timeout", member: two });
      expect(outcomes.get("nobody")).toMatchObject({ code: "peer/unknown", member: unknownMember });
    });
  });
}

function testSnapshots(make: MakeNetworks): void {
  describe("snapshots", () => {
    for (const [title, receivedBytes] of [
      ["from its start", 0],
      ["from what the receiver has", 250],
    ] as const) {
      it(`carries a snapshot ${title}`, async () => {
        const { networks, until } = await make();
        const contents = new Uint8Array(1000).map((_, index) => index & 255);
        const transfer = snapshotOf(contents);
        const received = [contents.slice(0, receivedBytes)];
        networks[1].receive(
          collect({
            snapshot: (from, given, sizeBytes) => {
              expect([from, [...given], sizeBytes]).toEqual([one, [...header], 1000]);
              return sinkOf(transfer, received, receivedBytes);
            },
          }),
        );
        let isDelivered: boolean | undefined;
        networks[0].sendSnapshot(two, transfer.source, (outcome) => {
          expect(isDelivered).toBeUndefined(); // once
          isDelivered = outcome;
        });
        expect(isDelivered).toBeUndefined();
        await until(() => isDelivered !== undefined);
        expect(isDelivered).toBe(true);
        expect(transfer.events).toEqual([`read from ${receivedBytes}`, "finished", "closed"]);
        expect(received.flatMap((chunk) => [...chunk])).toEqual([...contents]);
      });
    }

    it("tells when a snapshot is not wanted, or there is nobody to send it to", async () => {
      const { networks, until } = await make();
      networks[1].receive(collect());
      const outcomes: (readonly [MemberId, boolean, number])[] = [];
      for (const to of [two, unknownMember]) {
        const transfer = snapshotOf(new Uint8Array(10));
        networks[0].sendSnapshot(to, transfer.source, (isDelivered) => {
          outcomes.push([to, isDelivered, transfer.events.filter((event) => event === "closed").length]);
        });
      }
      expect(outcomes).toEqual([]);
      await until(() => outcomes.length === 2);
      expect([...outcomes].sort()).toEqual([
        [two, false, 1],
        [unknownMember, false, 1],
      ]);
    });
  });
}
