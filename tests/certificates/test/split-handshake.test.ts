import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { basicRecipes, describeRecipe, makeChain, type Recipe } from "../src/chains.js";
import { pem } from "../src/der.js";
import { presentingContext, request } from "../src/other-end.js";
import { keyOf, listen, own } from "./listen.js";

/** Passes on the client's TLS records one at a time. `edit` may change each. */
async function relay(port: number, edit: (record: Buffer) => void): Promise<number> {
  async function* records(chunks: AsyncIterable<Buffer>) {
    let held = Buffer.alloc(0);
    for await (const chunk of chunks) {
      held = Buffer.concat([held, chunk]);
      while (held.length >= 5 && held.length >= 5 + held.readUInt16BE(3)) {
        const record = held.subarray(0, 5 + held.readUInt16BE(3));
        held = held.subarray(record.length);
        edit(record);
        yield await sleep(20, record);
      }
    }
  }
  const server = createServer((client) => {
    const listener = connect({ host: "127.0.0.1", port, noDelay: true });
    pipeline(client, records, listener, () => client.end());
    listener.pipe(client);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

async function responseTo(title: string, isTls12: boolean, edit = (_: Buffer) => {}): Promise<string | undefined> {
  const chain = makeChain(basicRecipes.find((recipe) => describeRecipe(recipe).endsWith(title)) as Recipe);
  const context = { cert: pem(own.presented), key: keyOf(own), ca: pem(chain.trusted), allowPartialTrustChain: true };
  const port = await relay(await listen({ context: () => context }), edit);
  return (await request(port, presentingContext({ ...chain, isTls12 }))).body;
}

test.each([false, true])("a chain has the same verdict when it arrives before the rest; TLS 1.2: %s", async (isOld) => {
  expect(await responseTo("a namesake of the root comes first", isOld)).toContain("ok");
  expect(await responseTo("only a namesake of the root is trusted", isOld)).toBeUndefined();
});

test("a wrong signature after such a chain is refused", async () => {
  const [handshake, certificateVerify] = [22, 15];
  let isChanged = false;
  const response = await responseTo("a namesake of the root comes first", true, (record) => {
    if (record[0] !== handshake || record[5] !== certificateVerify) return;
    record.subarray(-8).reverse();
    isChanged = true;
  });
  expect([isChanged, response]).toEqual([true, undefined]);
});
