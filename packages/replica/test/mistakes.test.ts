// What a program in plain JavaScript can get wrong, on real files and ports.
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { openWal } from "@quorate/wal";
import { describe, expect, it } from "vitest";
import { openReplica, ReplicaError } from "../src/index.js";
import { counter, loopbackMembers, temporaryDirectory } from "./support/real.js";

async function goodOptions() {
  const members = await loopbackMembers("a");
  return {
    directory: `${temporaryDirectory()}/new/a`,
    name: "a",
    members,
    machine: counter(),
    electionTimeoutMs: 100,
    requestTimeoutMs: 60_000,
  };
}

async function expectError(call: Promise<unknown>, code: string, message: RegExp): Promise<void> {
  const error = await call.catch((thrown) => thrown);
  expect(error).toBeInstanceOf(ReplicaError);
  expect(error).toMatchObject({
    code: `replica/${code}`,
    outcome: "not-applied",
    message: expect.stringMatching(message),
  });
}

describe("openReplica", () => {
  const { apply, snapshot, restore } = counter();
  it.each([
    [{ directory: undefined }, /directory must be a path/],
    [{ dir: "x" }, /"dir" in options is not one of directory/],
    [{ name: 1 }, /name must be a string/],
    [{ name: "b" }, /must include this member, "b"/],
    [{ members: ["a:1"] }, /members must be an object/],
    [{ members: new Map([["a", "a:1"]]) }, /members must be an object/],
    [{ members: { a: 7000 } }, /members.a must have the form "host:port", but is 7000/],
    [{ members: { a: "http://localhost:7000" } }, /host:port/],
    [{ members: { a: "localhost:0" } }, /host:port/],
    [{ members: { a: "localhost:1", b: "localhost:1" } }, /same address/],
    [{ listen: "7000" }, /listen must have the form/],
    [{ machine: undefined }, /machine must be an object/],
    [{ machine: { apply } }, /snapshot and restore/],
    [{ machine: { apply, snapshotStream: () => [] } }, /restoreStream/],
    [{ machine: { apply: async () => {}, snapshot, restore } }, /apply must be synchronous/],
    [
      { machine: { apply, snapshot() {}, restore } },
      /snapshot of the machine: JSON cannot represent the value: value is undefined/,
    ],
    [{ machine: { apply, snapshot: () => ({ keys: new Map() }), restore } }, /value.keys is an instance of Map/],
    [{ codec: JSON }, /codec must have the functions encode and decode/],
    [{ snapshotCodec: { encode: String, decode: Number } }, /must return a Uint8Array/],
    [{ tls: true }, /cert, key and ca are required/],
    [{ tls: { cert: "a.crt", key: "a.key", ca: "ca.crt" } }, /contents of PEM files/],
    [{ requestTimeoutMs: "5s" }, /requestTimeoutMs must be an integer/],
    [{ electionTimeoutMs: 1 }, /at least 10/],
  ])("refuses %o", async (mistake, message) => {
    await expectError(openReplica({ ...(await goodOptions()), ...mistake } as never), "invalid-argument", message);
  });

  it("refuses missing options and wrong ports", async () => {
    await expectError(openReplica(undefined as never), "invalid-argument", /options must be an object/);
    const logger = console.log as never;
    await expectError(openReplica(await goodOptions(), { logger }), "invalid-argument", /logger must have/);
  });

  it("refuses a directory or port that is taken, and releases what it had opened", async () => {
    const [options, other] = [await goodOptions(), await goodOptions()];
    await using first = await openReplica(options);
    await expectError(openReplica(options), "directory-in-use", /another replica is using/);
    await expectError(openReplica({ ...other, members: options.members }), "listen-failed", /EADDRINUSE/);
    await using second = await openReplica(other);
    expect([await first.propose(1), await second.propose(2)]).toEqual([1, 2]);
  });

  it("refuses a directory that is not this member's, or is incomplete", async () => {
    const options = await goodOptions();
    const { directory, members } = options;
    {
      await using replica = await openReplica(options);
      await replica.propose(1);
    }
    const renamed = { ...options, name: "b", members: { b: members.a as string } };
    await expectError(openReplica(renamed), "invalid-argument", /belongs to the member "a"/);
    const failing = { apply, snapshot, restore: () => JSON.parse("{") };
    await expectError(openReplica({ ...options, machine: failing }), "failed", /cannot restore a snapshot: .*JSON/);
    const lazy = { apply, snapshotStream: () => [], restoreStream: async () => {} };
    await expectError(openReplica({ ...options, machine: lazy }), "failed", /before it had read all records/);
    rmSync(`${directory}/wal`, { recursive: true });
    await expectError(openReplica(options), "data-lost", /a snapshot but no log/);
    await (await openWal({ directory: `${directory}/wal`, metadata: Buffer.from("other") })).wal.close();
    await expectError(openReplica(options), "invalid-argument", /another program/);
    writeFileSync(`${directory}/file`, "");
    await expectError(openReplica({ ...options, directory: `${directory}/file` }), "failed", /cannot open .*EEXIST/);
  });

  it("restores a machine that is reused, instead of replaying on top of it", async () => {
    const options = await goodOptions();
    for (const total of [5, 10]) {
      await using replica = await openReplica(options);
      expect(await replica.propose(5)).toBe(total);
    }
  });
});

describe("a replica", () => {
  it("refuses wrong arguments and commands that JSON would change", async () => {
    await using replica = await openReplica(await goodOptions());
    const cycle: unknown[] = [];
    cycle.push(cycle);
    const wrong = [
      [replica.propose(undefined as never), /value is undefined/],
      [replica.propose(Number.NaN), /value is NaN/],
      [replica.propose(1n as never), /BigInt/],
      [replica.propose({ at: [new Date()] } as never), /value.at\[0\] is an instance of Date/],
      [replica.propose(Buffer.from("x") as never), /instance of Buffer.*use a codec/],
      [replica.propose({ run() {} } as never), /value.run is a function/],
      [replica.propose(Array(2).fill({}) as never), /value\[1\] occurs twice/],
      [replica.propose(cycle as never), /circular/],
      [replica.propose("x".repeat(2 ** 24) as never), /limit is 16 MiB/],
      [replica.propose(1, AbortSignal.abort() as never), /as \{ signal \}/],
      [replica.propose(1, { signal: new AbortController() as never }), /must be an AbortSignal/],
      [replica.propose(1, { timeout: 5 } as never), /"timeout"/],
      [replica.read(5 as never), /read takes a function/],
      [replica.addMember("b", undefined as never), /host:port/],
      [replica.removeMember({ name: "b" } as never), /name must be a string/],
    ] as const;
    await Promise.all(wrong.map(([call, message]) => expectError(call, "invalid-argument", message)));
    expect(await replica.propose(1)).toBe(1);
  });

  it("reports an apply that returns a promise", async () => {
    const machine = { ...counter(), apply: () => Promise.reject(new Error("late")) };
    await using replica = await openReplica({ ...(await goodOptions()), machine });
    await expect(replica.propose(1)).rejects.toThrow(/apply must be synchronous/);
  });

  it("keeps a command as it was proposed, though the codec reuses its buffer", async () => {
    const buffer = new Uint8Array(1);
    const codec = {
      encode: (amount: number) => buffer.fill(amount),
      decode: (bytes: Uint8Array) => bytes[0] as number,
    };
    await using replica = await openReplica({ ...(await goodOptions()), codec });
    expect(await Promise.all([replica.propose(1), replica.propose(2)])).toEqual([1, 3]);
  });

  it("gives a codec bytes that fill their ArrayBuffer", async () => {
    const codec = {
      encode: (amount: number) => new Uint8Array(Int32Array.of(amount).buffer),
      decode: (bytes: Uint8Array) => new Int32Array(bytes.buffer)[0] as number,
    };
    await using replica = await openReplica({ ...(await goodOptions()), codec, snapshotCodec: codec });
    expect([await replica.propose(5), await replica.propose(2)]).toEqual([5, 7]);
  });

  it("refuses requests after close, which can be repeated", async () => {
    const replica = await openReplica(await goodOptions());
    const waiting = expectError(replica.propose(1), "closed", /closed/);
    await Promise.all([replica.close(), replica.close(), waiting]);
    await expectError(replica.propose(1), "closed", /closed/);
    await expectError(replica.read(Date.now), "closed", /closed/);
    await expectError(replica.addMember("b", "127.0.0.1:1"), "closed", /closed/);
  });

  it("emits an error and closes when its directory is deleted", async () => {
    const options = await goodOptions();
    const replica = await openReplica(options);
    await replica.propose(1);
    const failed = once(replica, "error");
    rmSync(options.directory, { recursive: true });
    expect(await failed).toMatchObject([{ code: "replica/failed", message: expect.stringContaining("wal/removed") }]);
    await expectError(replica.propose(1), "failed", /wal\/removed/);
  });
});
