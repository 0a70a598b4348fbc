// The snapshots that `pnpm bench restore` restores. The peer writes them, so their pages lie as etcd leaves them.
import { existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Client, createClient } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { timeCommand } from "../interfaces/side.ts";
import { Server } from "../server.mjs";

type Put = Readonly<{ key: string; value: Uint8Array; isLeased?: boolean }>;
type Input = Readonly<{ id: string; name: string; keys: number; puts(keys: number): Iterable<Put> }>;

const putsPerTransaction = 100;
const concurrentTransactions = 4;

/** Distinct for each number below 2^32, and in no order. */
const scattered = (number: number): string => (Math.imul(number, 2654435761) >>> 0).toString(16).padStart(8, "0");

function* smallValues(keys: number): Generator<Put> {
  const data = new DataGenerator(1);
  for (let key = 0; key < keys; key++) yield { key: `/data/key-${scattered(key)}`, value: data.bytes(200) };
}

/** Each object is written once, and half as many updates follow. A third of them have a lease, as events do. */
function* kubernetesObjects(keys: number): Generator<Put> {
  const data = new DataGenerator(1);
  for (let put = 0; put < 1.5 * keys; put++) {
    const key = put < keys ? put : data.int(0, keys - 1);
    const isLeased = key % 3 === 0;
    const value = data.value({ kind: "kubernetes", bytes: isLeased ? data.int(500, 900) : data.int(1000, 8000) });
    yield { key: `/registry/${isLeased ? "events" : "objects"}/ns-${key % 500}/${scattered(key)}`, value, isLeased };
  }
}

export const inputs: readonly Input[] = [
  { id: "small", name: "keys of 200 bytes", keys: 10_000, puts: smallValues },
  { id: "large", name: "keys of 200 bytes", keys: 1_000_000, puts: smallValues },
  { id: "kubernetes", name: "Kubernetes objects of 0.5 to 8 kB, with history", keys: 30_000, puts: kubernetesObjects },
];

async function fill(client: Client, puts: Iterator<Put>): Promise<void> {
  const { id } = await client.leases.grant(3600);
  const write = async (): Promise<void> => {
    for (;;) {
      // etcd refuses a transaction that has a key twice.
      const batch = new Map<string, Put>();
      for (let next = puts.next(); !next.done; next = puts.next()) {
        if (batch.set(next.value.key, next.value).size === putsPerTransaction) break;
      }
      if (batch.size === 0) return;
      const success = [...batch.values()].map(({ key, value, isLeased }) =>
        client.bytes.op.put(Buffer.from(key), value, isLeased ? { lease: id } : {}),
      );
      await client.txn({ success });
    }
  };
  await Promise.all(Array.from({ length: concurrentTransactions }, write));
}

/** @returns the path of the input's snapshot in `folder`, where it is made unless an earlier run has left it. */
export async function snapshotOf(input: Input, peer: string, folder: string): Promise<string> {
  const path = join(folder, `${input.id}-${input.keys}.db`);
  if (existsSync(path)) return path;
  mkdirSync(folder, { recursive: true });
  await withServer("peer", peer, async (server) => {
    await server.start();
    const endpoint = `127.0.0.1:${server.port}`;
    await using client = createClient({ endpoints: [endpoint], timeoutMs: 60_000 });
    await fill(client, input.puts(input.keys)[Symbol.iterator]());
    // The command gives the file its name when it is complete.
    await timeCommand(join(dirname(peer), "etcdctl"), [`--endpoints=${endpoint}`, "snapshot", "save", path]);
  });
  return path;
}

/** Removes the member afterwards, also if the benchmark is interrupted. */
export async function withServer<T>(side: string, binary: string, work: (server: Server) => Promise<T>): Promise<T> {
  const server = new Server(side, binary);
  const destroyNow = (): void => server.destroyNow();
  process.once("exit", destroyNow);
  try {
    return await work(server);
  } finally {
    process.off("exit", destroyNow);
    await server.destroy();
  }
}
