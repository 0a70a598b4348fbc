// Writes many keys, in transactions that go to all members.
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, Rejection } from "./client.ts";
import { type Outline, revisionOf } from "./outline.ts";
import { encodeRequest, type Put, type Txn } from "./requests.ts";
import { assertMatches, roles, type Session, together } from "./session.ts";

const batchBytesMax = 1_200_000;
const batchPutsMax = 128;

export type PutOptions = (key: number) => Omit<Put, "kind" | "key">;

/** Divides puts into transactions that fit into a request. */
export function* batchesOf({ shape }: Session, keys: Iterable<number>, optionsOf: PutOptions): Generator<Txn> {
  let success: Put[] = [];
  let bytes = 0;
  for (const key of keys) {
    const put: Put = { kind: "put", key, ...optionsOf(key) };
    const putBytes = shape.keyBytes(key) + (put.stamp === "keep" ? 0 : shape.valueBytes(key));
    if (success.length === batchPutsMax || bytes + putBytes > batchBytesMax) {
      yield { kind: "txn", success };
      success = [];
      bytes = 0;
    }
    success.push(put);
    bytes += putBytes;
  }
  if (success.length > 0) yield { kind: "txn", success };
}

/** Every `step`th key. Blocks of keys come in a scattered order, so that revisions do not follow keys. */
export function* scatteredKeys({ shape: { keyCount } }: Session, step = 1): Generator<number> {
  const blocks = 17;
  const blockKeys = Math.ceil(keyCount / blocks);
  for (let i = 0; i < blocks; i++) {
    const from = ((i * 7 + 3) % blocks) * blockKeys;
    for (let key = from; key < Math.min(from + blockKeys, keyCount); key += step) yield key;
  }
}

/** Repeats a write that an overloaded member refuses. One that had an effect would leave a gap in the model's revisions. */
async function sendWithBackoff(client: Client, method: string, message: Uint8Array): Promise<Outline> {
  for (let left = 300; ; left--) {
    try {
      return await client.unary(method, message);
    } catch (error) {
      if (left === 0 || !(error instanceof Rejection) || !error.message.includes("too many requests")) throw error;
      await sleep(200);
    }
  }
}

/** Puts keys concurrently. The model executes the transactions in the order of their revisions. */
export async function load(session: Session, keys: Iterable<number>, optionsOf: PutOptions): Promise<void> {
  const { model, shape } = session;
  const batches = batchesOf(session, keys, optionsOf);
  const early = new Map<number, { txn: Txn; response: Outline }>();
  const writers = [...roles, ...roles].map(async (role) => {
    for (const txn of batches) {
      const { method, message } = encodeRequest(shape, txn);
      const response = await sendWithBackoff(session.client(role), method, message);
      early.set(revisionOf(response), { txn, response });
      for (let next = early.get(model.revision + 1); next !== undefined; next = early.get(model.revision + 1)) {
        early.delete(model.revision + 1);
        assertMatches(next.response, model.execute(next.txn), "a transaction of puts");
      }
    }
  });
  session.isLoading = true;
  await together(writers);
  session.isLoading = false;
  await session.settle();
}
