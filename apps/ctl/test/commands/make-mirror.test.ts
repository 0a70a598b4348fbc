import { setImmediate as nextIteration } from "node:timers/promises";
import { rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { KeyValue, PutRequest, PutResponse, RangeResponse, ResponseHeader } from "@quorate/proto";
import { expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";

const keys = Array.from({ length: 200 }, (_, i) => `key-${1000 + i}`);
const header = ResponseHeader.create({ revision: 9n });
const kvs = keys.map((key) => KeyValue.create({ key: Buffer.from(key), value: Buffer.from(`value of ${key}`) }));
const denied = { status: StatusCode.PermissionDenied, message: "etcdserver: permission denied", wasSent: true };

/** Mirrors the keys until the watch begins, which is refused. */
async function mirror({ rejectedKey = "", pairs = kvs } = {}) {
  const puts: string[] = [];
  const pending = { now: 0, most: 0, atFirstResponse: 0, atWatch: -1 };
  const run = await runFake(["make-mirror", "127.0.0.1:22379"], {
    answers: {
      [rpcs.range.path]: () => RangeResponse.encode({ header, kvs: pairs }),
      async [rpcs.put.path](request) {
        const { key, value } = PutRequest.decode(request);
        puts.push(`${Buffer.from(key)}: ${Buffer.from(value)}`);
        pending.most = Math.max(pending.most, ++pending.now);
        await nextIteration();
        pending.atFirstResponse ||= pending.now;
        pending.now--;
        return Buffer.from(key).toString() === rejectedKey ? denied : PutResponse.encode({ header });
      },
    },
    onStream(stream) {
      pending.atWatch = pending.now;
      stream.end(denied);
    },
  });
  return { run, puts, pending };
}

it("copies each key with a put of its own, 32 at a time, and follows changes only after the last", async () => {
  const { puts, pending } = await mirror();
  expect(puts).toEqual(keys.map((key) => `${key}: value of ${key}`));
  expect(pending).toMatchObject({ now: 0, most: 32, atWatch: 0 });
});

it("sends the first put alone, because it has a timeout", async () => {
  expect((await mirror()).pending.atFirstResponse).toBe(1);
});

it("overlaps only as many large puts as make up 4 MiB", async () => {
  const value = Buffer.alloc(1_048_576, "a large value");
  const { puts, pending } = await mirror({ pairs: kvs.slice(0, 8).map((pair) => ({ ...pair, value })) });
  expect([puts.length, pending.most]).toEqual([8, 4]);
});

it("starts no further put after one has failed", async () => {
  const { run, puts, pending } = await mirror({ rejectedKey: keys[1] });
  for (const _ of keys) await nextIteration();
  expect([run.exitCode, run.stderr]).toEqual([1, expect.stringContaining("permission denied")]);
  expect([puts.length, pending.atWatch]).toEqual([1 + 32, -1]);
});
