import { createHash } from "node:crypto";
import { rpcs } from "@quorate/client";
import { parseEndpoint } from "@quorate/client/internal";
import { DeleteRangeResponse, KeyValue, RangeResponse } from "@quorate/proto";
import { expect, it, onTestFinished } from "vitest";
import { openHttp2Transport } from "../../src/connection/http2-transport.js";
import type { TransportOptions } from "../../src/connection/transport-options.js";
import { requireMemory, responseBytesMax } from "../../src/cli/shared-container.js";
import { isMemberName } from "../../src/process/available-memory.js";
import { FakeServer } from "../fake-server.js";
import { runFake } from "../fake-process-io.js";

const withSpare = (mebibytes: number) => ({ availableMemoryBytes: () => mebibytes * 2 ** 20 }) as never;

it("refuses a command only if it does not fit beside the member", () => {
  expect(() => requireMemory(withSpare(20), 20 * 2 ** 20)).not.toThrow();
  expect(() => requireMemory(withSpare(17), 20 * 2 ** 20)).toThrow("needs 3 MiB more");
});

const mebibyte = 2 ** 20;
const rejection = "does not fit beside the member";
const noise = (outputLength: number): Buffer => createHash("shake128", { outputLength }).update("seed").digest();

it("lets a response take most of the memory that is left", () => {
  const limits = [1, 20, 100, Infinity].map((spare) => responseBytesMax(withSpare(spare)) / mebibyte);
  expect(limits).toEqual([2, 5, 76, Infinity]);
});

/** Fetches a response over a socket, with the settings that a command gets while `atStart` MiB are left. */
async function fetch(
  path: string,
  response: Uint8Array,
  memory: { atStart: number; later?: number },
  flags: string[] = [],
) {
  let spare = memory.atStart;
  const { connections } = await runFake(["get", "a", ...flags], { spareBytes: () => spare * mebibyte });
  spare = memory.later ?? spare;
  await using server = await FakeServer.start((call) => {
    call.send(response);
    call.end();
  });
  const transport = openHttp2Transport(
    parseEndpoint(server.address, false),
    connections[0]?.options as TransportOptions,
  );
  onTestFinished(() => transport.close());
  const outcome = await transport.unary(path, new Uint8Array(), {
    metadata: new Map(),
    timeoutMs: undefined,
    signal: undefined,
  });
  return outcome.kind === "failed" ? outcome.failure.message : Buffer.from(outcome.message).equals(response);
}

it("refuses a response that is too large, or when the memory runs out while it arrives", async () => {
  const [path, response] = [rpcs.range.path, noise(3 * mebibyte)];
  expect(await fetch(path, response, { atStart: 20 })).toBe(true);
  expect(await fetch(path, response, { atStart: 10 })).toContain(rejection);
  expect(await fetch(path, response, { atStart: 20, later: -1 })).toContain(rejection);
  expect(await fetch(path, response, { atStart: 20 }, ["--max-recv-bytes=1000"])).toMatch(
    /larger than max \(\d+ vs. 1000\)$/,
  );
});

it("counts the objects that a response is decoded into", async () => {
  const pairs = (count: number, value: Uint8Array) =>
    Array.from({ length: count }, (_, i) =>
      KeyValue.create({ key: Buffer.from(`${i}`), modRevision: 2n, version: 1n, value }),
    );
  const fewLong = DeleteRangeResponse.encode({ prevKvs: pairs(100, noise(6_000)) });
  const manyShort = DeleteRangeResponse.encode({ prevKvs: pairs(30_000, noise(1)) });
  expect(manyShort.length).toBeLessThan(fewLong.length);
  expect(await fetch(rpcs.deleteRange.path, fewLong, { atStart: 10 })).toBe(true);
  expect(await fetch(rpcs.deleteRange.path, manyShort, { atStart: 10 })).toContain(rejection);
});

it.each(["simple", "json", "fields", "protobuf"])(
  "stops %s output that uses up the memory, as a file in tmpfs does",
  async (form) => {
    let spare = 100 * mebibyte;
    const value = Buffer.from(noise(mebibyte).toString("hex"));
    const respond = () => {
      spare = -1;
      return RangeResponse.encode({ kvs: [KeyValue.create({ key: Buffer.from("a"), value })] });
    };
    const run = await runFake(["get", "a", "-w", form], {
      spareBytes: () => spare,
      answers: { [rpcs.range.path]: respond },
    });
    expect([run.exitCode, run.stderr]).toEqual([1, expect.stringContaining("the output is incomplete")]);
    expect(run.stdoutBytes.length).toBeLessThan(mebibyte);
  },
);

it("does not take a backup script or another tool for a member", () => {
  const members = ["etcd\n", "quorate\n", "etcd-3.7\n", "quorate-linux-x\n"];
  const others = ["etcd-backup.sh\n", "quorate-restore\n", "etcdbrctl\n", "etcdctl-3.7\n", "quorateutl\n", ""];
  expect([...members, ...others].filter(isMemberName)).toEqual(members);
});
