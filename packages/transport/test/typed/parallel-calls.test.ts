import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { Code } from "../../src/index.js";
import { collect, method, rawMethod, serve } from "./support.js";

const chunk = createHash("shake128", { outputLength: 1 << 20 }).digest();
const request = Buffer.alloc(0);
const times = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);
const limits = { queuedBytesTotal: 16 << 20 };

async function countEqual(messages: AsyncIterable<Buffer>, expected: Buffer): Promise<number> {
  let count = 0;
  for await (const message of messages) if (message.equals(expected)) count++;
  return count;
}

it("serves 100 downloads that each produce 1 MiB at the same moment", async () => {
  const all = Promise.withResolvers<void>();
  let started = 0;
  const { client } = await serve((server) =>
    server.serverStream(rawMethod, async function* () {
      if (++started === 100) all.resolve();
      await all.promise;
      yield chunk;
    }),
  );
  expect(await Promise.all(times(100, () => countEqual(client.serverStream(rawMethod, request), chunk)))).toEqual(
    times(100, () => 1),
  );
});

it("slows calls whose responses together exceed the limit", async () => {
  const part = chunk.subarray(0, 100_000);
  const get = { ...rawMethod, path: "/test.Service/Get" };
  const { client } = await serve(
    (server) => {
      server.serverStream(rawMethod, () => [part, part, part]);
      server.unary(get, () => part);
    },
    { limits },
  );
  expect(await Promise.all(times(400, () => countEqual(client.serverStream(rawMethod, request), part)))).toEqual(
    times(400, () => 3),
  );
  expect(await Promise.all(times(400, async () => part.equals(await client.unary(get, request))))).not.toContain(false);
});

it("serves the download that is read while the others are not", async () => {
  const { client } = await serve((server) => server.serverStream(rawMethod, () => times(4, () => chunk)), { limits });
  for (const download of times(6, () => client.serverStream(rawMethod, request)).reverse())
    expect(await countEqual(download, chunk)).toBe(4);
});

it.each([
  ["queuedBytesPerConnection", Code.ResourceExhausted],
  ["queuedBytesTotal", Code.Unavailable],
])("ends unread downloads at %s", async (limit, status) => {
  const ended = Promise.withResolvers<void>();
  const { client } = await serve(
    (server) =>
      server.serverStream(rawMethod, (_, { signal }) => {
        signal.addEventListener("abort", () => ended.resolve());
        return times(4, () => chunk);
      }),
    { limits: { [limit]: 2 << 20 } },
  );
  const downloads = times(8, () => client.serverStream(rawMethod, request));
  await ended.promise;
  await expect(Promise.all(downloads.map((one) => collect(one)))).rejects.toMatchObject({
    status,
  });
});

it("does not start calls that end while they wait for their turn", async () => {
  let started = 0;
  const { client, server, errors } = await serve((server) =>
    server.unary(method, () => {
      started++;
      client.close();
      return "";
    }),
  );
  await Promise.allSettled(times(500, () => client.unary(method, "")));
  await server.close();
  expect(started).toBeLessThan(500);
  expect(errors).toEqual([]);
});
