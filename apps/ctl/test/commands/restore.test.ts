import type { CallFailure } from "@quorate/client/internal";
import {
  KeyValue,
  LeaseLeasesResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";

const pair = (key: string, modRevision: bigint, lease = 0n, value = `at ${modRevision}`) =>
  KeyValue.create({ key: Buffer.from(key), value: Buffer.from(value), modRevision, lease });
const many = (count: number, make: (key: string, index: number) => KeyValue) =>
  Array.from({ length: count }, (_one, index) => make(`k${String(index).padStart(5, "0")}`, index));
const rejection = (status: number, message: string): CallFailure => ({ status, message, wasSent: true });

type Scene = {
  /** The keys at revision 5, and now, at 9; sorted. */
  readonly past: readonly KeyValue[];
  readonly present?: readonly KeyValue[];
  readonly isAlive?: (lease: bigint) => boolean;
  /** Sees each transaction with the number of writing ones that were applied before it. */
  readonly refuse?: (txn: {
    operations: number;
    bytes: number;
    isWrite: boolean;
    applied: number;
  }) => CallFailure | false;
};

/** Runs a command against a member that, like etcd's index, leaves leases out of ranges without values. */
async function runOn({ past, present = [], isAlive = () => true, refuse }: Scene, line = "restore --rev=5") {
  const written: string[] = [];
  let applied = 0;
  const range = ({ key, rangeEnd, revision, limit, keysOnly }: RangeRequest) => {
    const all = (revision === 5n ? past : present).filter((one) =>
      rangeEnd.length > 0 ? Buffer.compare(one.key, key) >= 0 : Buffer.compare(one.key, key) === 0,
    );
    const page = limit > 0n ? all.slice(0, Number(limit)) : all;
    const kvs = keysOnly ? page.map(({ key, modRevision }) => KeyValue.create({ key, modRevision })) : page;
    const header = { clusterId: 1n, memberId: 1n, revision: 9n, raftTerm: 1n };
    return RangeResponse.create({ header, kvs, more: page.length < all.length });
  };
  const txn = (message: Uint8Array) => {
    const { success } = TxnRequest.decode(message);
    const isWrite = success[0]?.request?.kind === "requestTxn";
    const refused = refuse?.({ operations: success.length + Number(isWrite), bytes: message.length, isWrite, applied });
    if (refused) return refused;
    if (isWrite) applied += 1;
    const responses = success.map(({ request }) => {
      if (request?.kind === "requestRange") {
        return { response: { kind: "responseRange" as const, value: range(request.value) } };
      }
      if (request?.kind === "requestTxn") written.push(Buffer.from(request.value.compare[0]?.key ?? []).toString());
      return { response: { kind: "responseTxn" as const, value: TxnResponse.create({ succeeded: true }) } };
    });
    return TxnResponse.encode({ succeeded: true, responses });
  };
  const run = await runFake([...line.split(" "), "--prefix", ""], {
    answers: {
      "/etcdserverpb.KV/Range": (message) => RangeResponse.encode(range(RangeRequest.decode(message))),
      "/etcdserverpb.KV/Txn": txn,
      "/etcdserverpb.Lease/LeaseTimeToLive": (message) =>
        LeaseTimeToLiveResponse.encode({ TTL: isAlive(LeaseTimeToLiveRequest.decode(message).ID) ? 0n : -1n }),
      "/etcdserverpb.Lease/LeaseLeases": () =>
        LeaseLeasesResponse.encode({
          leases: past.map(({ lease }) => ({ ID: lease })).filter(({ ID }) => isAlive(ID)),
        }),
    },
  });
  return { ...run, written, totals: run.stdout.trimEnd().split("\n").at(-1) };
}

describe("restore and leases", () => {
  const scene: Scene = {
    past: [
      pair("attach", 3n, 1n),
      pair("detach", 3n),
      pair("ended", 3n, 7n),
      pair("move", 3n, 1n),
      pair("released", 3n, 1n),
      pair("value", 3n, 2n),
    ],
    present: [
      pair("attach", 8n),
      pair("detach", 8n, 2n),
      pair("lock", 8n, 2n),
      pair("move", 8n, 2n),
      pair("value", 8n, 2n),
    ],
    isAlive: (lease) => lease !== 7n,
  };

  it("changes no key's lease or existence while that lease lives", async () => {
    const run = await runOn(scene);
    expect(run.stdout.replaceAll(" (see --include-leased)", "").split("\n")).toEqual([
      "left      attach: it would be attached to lease 0000000000000001",
      "left      detach: it is held by lease 0000000000000002",
      "left      ended: its lease has ended",
      "left      lock: it is held by lease 0000000000000002",
      "left      move: it is held by lease 0000000000000002",
      "left      released: it would be attached to lease 0000000000000001",
      "restored  value",
      "1 restored, 0 deleted, 6 left as they are",
      "",
    ]);
    expect([run.written, run.exitCode]).toEqual([["value"], 1]);
  });

  it("does so with --include-leased", async () => {
    const run = await runOn(scene, "restore --rev=5 --include-leased");
    expect(run.written).toEqual(["attach", "detach", "lock", "move", "released", "value"]);
  });

  it("goes on without a key whose lease ends before the write", async () => {
    let hasEnded = false;
    const run = await runOn({
      past: [pair("a", 3n, 1n), pair("b", 3n)],
      present: [pair("a", 8n, 1n)],
      isAlive: () => !hasEnded,
      refuse({ isWrite }) {
        if (!isWrite || hasEnded) return false;
        hasEnded = true;
        return rejection(5, "etcdserver: requested lease not found");
      },
    });
    expect([run.written, run.totals]).toEqual([["b"], "1 restored, 0 deleted, 1 left as they are"]);
  });

  it("is shown by diff when only the lease differs", async () => {
    const run = await runOn({ past: [pair("a", 3n, 0n, "v")], present: [pair("a", 8n, 2n, "v")] }, "diff --from=5");
    expect(run.totals).toBe("(lease none became 0000000000000002)");
  });
});

describe("many keys", () => {
  const past = many(1_200, (key, index) => pair(key, 3n, BigInt(index + 1)));

  for (const line of ["restore --rev=5 --include-leased", "diff --from=5"]) {
    it(`take few requests, also with a lease each: ${line}`, async () => {
      const run = await runOn({ past }, line);
      expect(run.stdout.match(/^(restored|---) /gm)).toHaveLength(1_200);
      expect(run.requests.length).toBeLessThan(35);
    });
  }

  it("are restored when the member allows fewer operations or bytes than by default", async () => {
    const run = await runOn({
      past: [pair("huge", 3n, 0n, "v".repeat(5_000)), ...many(300, (key) => pair(key, 3n, 0n, "v".repeat(600)))],
      refuse: ({ operations, bytes }) =>
        (operations > 10 && rejection(3, "etcdserver: too many operations in txn request")) ||
        (bytes > 4_000 && rejection(3, "etcdserver: request is too large")),
    });
    expect(new Set(run.written).size).toBe(300);
    expect(run.stdout).toContain(
      "left      huge: it does not fit into a transaction: etcdserver: request is too large\n",
    );
  });
});

describe("a restore that fails", () => {
  const past = many(1_100, (key) => pair(key, 3n));
  const again = "the restore is incomplete: continue with --rev=5, or undo it with --rev=9";
  const cases: [string, NonNullable<Scene["refuse"]>, string, string][] = [
    [
      "at once",
      ({ isWrite }) => isWrite && rejection(7, "etcdserver: permission denied"),
      "0 restored, 0 deleted, 0 left as they are",
      "etcdserver: permission denied; the restore is incomplete, and nothing was changed: remove the cause and run it again",
    ],
    [
      "for a permission",
      ({ isWrite, applied }) => isWrite && applied === 1 && rejection(7, "etcdserver: permission denied"),
      "127 restored, 0 deleted, 0 left as they are",
      `etcdserver: permission denied; ${again}`,
    ],
    [
      "without a response",
      ({ isWrite, applied }) => isWrite && applied === 1 && rejection(14, "etcdserver: request timed out"),
      "127 restored, 0 deleted, 0 left as they are, 127 unknown",
      `etcdserver: request timed out; ${again}`,
    ],
    [
      "for a compaction",
      ({ isWrite, applied }) =>
        !isWrite && applied > 0 && rejection(11, "etcdserver: mvcc: required revision has been compacted"),
      "127 restored, 0 deleted, 0 left as they are",
      "revision 5 was compacted during the restore; the restore is incomplete: continue with --rev=5 and an --archive or a --snapshot that has it",
    ],
  ];
  for (const [name, refuse, totals, error] of cases) {
    it(`says what was done: ${name}`, async () => {
      const run = await runOn({ past, refuse });
      expect(run).toMatchObject({
        exitCode: 1,
        totals: `Stopped before the end. ${totals}`,
        stderr: `Error: ${error}\n`,
      });
    });
  }
});

describe("a restore that does not bring everything back", () => {
  it("says how to continue after it has skipped a key", async () => {
    const run = await runOn({ past: [pair("a", 3n, 7n)], isAlive: () => false });
    expect([run.exitCode, run.stderr]).toEqual([
      1,
      "Error: the restore is incomplete, as 1 key had to be skipped: remove the reasons that are listed, and run it again with --rev=5\n",
    ]);
  });

  it("fails if no key matches, but not if all keys are intact", async () => {
    const run = await runOn({ past: [] });
    expect(run.exitCode).toBe(1);
    expect(run.stderr).toContain('no key begins with "", neither at revision 5 nor now');
    const intact = [pair("a", 3n)];
    expect(await runOn({ past: intact, present: intact })).toMatchObject({ exitCode: 0, stderr: "" });
  });
});

describe("restore beneath Kubernetes", () => {
  const scene = (prefix: string, text: string): Scene => {
    const object = (name: string, revision: bigint) => ({
      ...pair(prefix + name, revision),
      value: Buffer.from(`${text}${revision}`, "latin1"),
    });
    return {
      past: [pair("/a", 3n), object("changed", 3n), object("deleted", 3n), pair("z", 3n)],
      present: [object("changed", 8n), object("created-1", 8n), object("created-2", 9n)],
    };
  };
  const totals = "4 restored, 2 deleted, 0 left as they are";

  it.each([
    ["the default prefix", "/registry/pods/", "any"],
    ["protobuf", "/tenant/", "k8s\0\n\t\n\x02v1\x12\x03Pod"],
    ["encryption", "/tenant/", "k8s:enc:aescbc:v1:key1:"],
    ["JSON", "/tenant/", '{"apiVersion":"example.com/v1","kind":"Job","metadata":{"generation":'],
    ["CBOR", "/tenant/", "\xd9\xd9\xf7\xa3DkindCJobHmetadata\xa0JapiVersionBv"],
  ])("gives each object its own transaction, and the other keys one together: %s", async (_, prefix, text) => {
    expect((await runOn(scene(prefix, text))).totals).toBe(`${totals}, in 5 transactions`);
  });

  it("uses one transaction for other JSON, and with --ignore-kubernetes", async () => {
    expect((await runOn(scene("/jobs/", '{"kind":'))).totals).toBe(totals);
    expect((await runOn(scene("/registry/", "any"), "restore --rev=5 --ignore-kubernetes")).totals).toBe(totals);
  });
});
