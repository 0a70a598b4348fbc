import { type SnapshotSource, silentLogger } from "@quorate/common";
import { PeerRequestKind } from "@quorate/core/peers";
import { expect, it, vi } from "vitest";
import { CopySource } from "../../src/integrity/copy-source.js";
import { encodeCopyRequest } from "../../src/integrity/repair-protocol.js";

const applied = { index: 5, term: 1 };
const confState = { voters: [1n, 2n], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

const backupOf = (failure?: Error) => ({
  applied,
  sizeBytes: 1,
  bucket: () => new Map(),
  async *chunks() {
    if (failure !== undefined) throw failure;
    yield Uint8Array.of(1);
  },
});

it("continues a repair with a copy when the store needs its file back", async () => {
  const handlers = new Map<number, (body: Uint8Array, from: bigint) => Promise<unknown>>();
  const outcomes: string[] = [];
  const sendSnapshot = async (_: bigint, source: SnapshotSource, done: (isDelivered: boolean) => void) => {
    const [{ status }] = await Promise.allSettled([source.chunks(0)[Symbol.asyncIterator]().next()]);
    outcomes.push(status);
    done(status === "fulfilled");
  };
  const core = {
    state: { mvcc: { applied }, membership: new Map([[2n, {}]]), alarms: { list: () => [] }, compatibility: {} },
    raft: { term: 1, confState },
    peerRequests: { register: handlers.set.bind(handlers) },
    storeInternals: {
      checkSpaceForPeer: async () => {},
      backupForPeer: async () => ({ ...backupOf(new Error("too much was written")), verified: Promise.resolve() }),
      backup: async () => backupOf(),
    },
    ports: { network: { sendSnapshot }, random: { integer: () => outcomes.length }, logger: silentLogger },
  };
  new CopySource(core as never, {} as never);
  await handlers.get(PeerRequestKind.repairCopy)?.(encodeCopyRequest(1), 2n);
  await vi.waitFor(() => expect(outcomes).toEqual(["rejected", "fulfilled"]));
});
