import {
  ChangesRequest,
  ChangesResponse,
  KeyValue,
  LeaseTimeToLiveResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import { ChangeNote } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { requireOneState } from "../../src/commands/history/history-point.js";
import { authorText, timeText } from "../../src/commands/history/authors.js";
import { diffPairs } from "../../src/commands/history/text-diff.js";
import { type FakeRun, runFake } from "../fake-process-io.js";

const bytes = (text: string) => new TextEncoder().encode(text);
const pair = (key: string, value: string, modRevision: bigint, lease = 0n) =>
  KeyValue.create({ key: bytes(key), value: bytes(value), modRevision, createRevision: 2n, version: 1n, lease });

/** What a member has at revision 5, and now, at 9. */
const past = [pair("a", "old", 3n), pair("b", "old", 4n), pair("c", "old", 5n, 77n), pair("d", "same", 5n)];
const present = [pair("a", "new", 7n), pair("b", "new", 8n), pair("d", "same", 9n), pair("e", "new", 9n)];

function range(message: Uint8Array): Uint8Array {
  const { key, rangeEnd, revision } = RangeRequest.decode(message);
  const all = revision === 5n ? past : present;
  const kvs = rangeEnd.length > 0 ? all : all.filter((one) => Buffer.compare(one.key, key) === 0);
  return RangeResponse.encode({ header: { clusterId: 1n, memberId: 1n, revision: 9n, raftTerm: 1n }, kvs });
}

/** Carries out what is asked for, but for the key `b`, which somebody else has changed. */
function txn(message: Uint8Array): Uint8Array {
  const responses = TxnRequest.decode(message).success.map(({ request }) => {
    if (request?.kind === "requestRange") {
      const value = RangeResponse.decode(range(RangeRequest.encode(request.value)));
      return { response: { kind: "responseRange" as const, value } };
    }
    const inner = request?.kind === "requestTxn" ? request.value : TxnRequest.create({});
    const succeeded = Buffer.from(inner.compare[0]?.key ?? []).toString() !== "b";
    return { response: { kind: "responseTxn" as const, value: TxnResponse.create({ succeeded }) } };
  });
  return TxnResponse.encode({ succeeded: true, responses });
}

const responses = {
  "/etcdserverpb.KV/Range": range,
  "/etcdserverpb.KV/Txn": txn,
  "/etcdserverpb.Lease/LeaseTimeToLive": () => LeaseTimeToLiveResponse.encode({ ID: 77n, TTL: -1n }),
};

function writesOf({ requests }: FakeRun): TxnRequest[] {
  return requests
    .filter(({ path }) => path.endsWith("/Txn"))
    .map(({ message }) => TxnRequest.decode(message))
    .filter(({ success }) => success[0]?.request?.kind === "requestTxn");
}

describe("restore", () => {
  it("guards each key by its last change, and names what it leaves alone", async () => {
    const run = await runFake(["restore", "--prefix", "", "--rev=5"], { answers: responses });
    expect(run.stdout.split("\n")).toEqual([
      "left      c: its lease has ended",
      "restored  a",
      "left      b: it was modified concurrently",
      "deleted   e",
      "1 restored, 1 deleted, 2 left as they are",
      "",
    ]);
    expect(run.exitCode).toBe(1);
    const guards = writesOf(run)[0]?.success.map(({ request }) =>
      request?.kind === "requestTxn" ? request.value.compare[0]?.targetUnion : undefined,
    );
    expect(guards).toEqual([7n, 8n, 9n].map((value) => ({ kind: "modRevision", value })));
  });

  it("takes as many transactions as --max-txn-ops asks for", async () => {
    const run = await runFake(["restore", "--prefix", "", "--rev=5", "--max-txn-ops=2"], { answers: responses });
    expect(writesOf(run)).toHaveLength(3);
    expect(run.stdout).toContain("1 restored, 1 deleted, 2 left as they are, in 3 transactions\n");
  });

  it("neither overwrites nor deletes a key with --missing-only", async () => {
    const alive = { "/etcdserverpb.Lease/LeaseTimeToLive": () => LeaseTimeToLiveResponse.encode({ ID: 77n, TTL: 5n }) };
    const words = ["restore", "--prefix", "", "--rev=5", "--missing-only", "--include-leased"];
    const run = await runFake(words, { answers: { ...responses, ...alive } });
    expect(run.stdout.split("\n")).toEqual([
      "left      a: it has another value or lease (--missing-only)",
      "left      b: it has another value or lease (--missing-only)",
      "left      e: it did not exist then (--missing-only)",
      "restored  c",
      "1 restored, 0 deleted, 3 left as they are",
      "",
    ]);
    expect(run.exitCode).toBe(0);
  });

  it("changes nothing with --dry-run", async () => {
    const run = await runFake(["restore", "--prefix", "", "--rev=5", "--dry-run"], { answers: responses });
    expect(writesOf(run)).toEqual([]);
    expect(run.stdout).toContain("Nothing was changed. It would be: 2 restored, 1 deleted, 1 left as they are\n");
  });

  it("refuses a form that it does not have before it changes anything", async () => {
    const run = await runFake(["restore", "a", "--rev=5", "-w=table"], { answers: responses });
    expect([run.exitCode, run.requests]).toEqual([4, []]);
  });
});

describe("times", () => {
  const moments: [string, bigint][] = [
    ["2026-12-18T10:00Z", BigInt(Date.UTC(2026, 11, 18, 10)) * 1000n],
    ["2026-12-18", BigInt(new Date(2026, 11, 18).getTime()) * 1000n],
    ["2h ago", 1000n], // the clock of this test stands at the beginning of all times
  ];
  for (const [text, atUs] of moments) {
    it(`stand for the newest revision then: ${text}`, async () => {
      let asked: bigint | undefined;
      const changes = (message: Uint8Array) => {
        asked = ChangesRequest.decode(message).atUs;
        return ChangesResponse.encode({ revisionAt: 5n, revisionAtMin: 5n, revisionAtMax: 5n });
      };
      const all = { ...responses, "/quoratepb.Insight/Changes": changes };
      const run = await runFake(["diff", "--from", text, "a"], { answers: all });
      expect(asked).toBe(atUs);
      expect(run.stdout).toContain("--- a  revision 5\n");
    });
  }

  it("are refused when the member's clock is another one", async () => {
    const changes = () => ChangesResponse.encode({ revisionAt: 5n, nowUs: 600_000_000n });
    const run = await runFake(["restore", "--rev=5m ago", "a"], {
      answers: { ...responses, "/quoratepb.Insight/Changes": changes },
    });
    expect(run.stderr).toMatch(/^Error: the clocks of this machine and of the member differ by 600s: give a revision;/);
    expect(writesOf(run)).toEqual([]);
  });

  it.each([
    ["a member whose clock is ahead", { revisionAtMin: 5n, revisionAtMax: 5n, nowUs: 300_000n }, [10_500, 10_800]],
    [
      "members whose clocks differ",
      { revisionAtMin: 5n, revisionAtMax: 5n, clockSpreadUs: 40_000n },
      [10_500, 10_460, 10_540],
    ],
    ["a member that knows only the second", { revisionAt: 5n }, [10_500, 9_999]],
  ])("are looked up at both ends of the doubt with %s", async (_, response, timesMs) => {
    const asked: number[] = [];
    const changes = (message: Uint8Array) => {
      asked.push(Number(ChangesRequest.decode(message).atUs / 1000n));
      return ChangesResponse.encode(response);
    };
    await runFake(["diff", "--from=1970-01-01T00:00:10.500Z", "a"], {
      answers: { ...responses, "/quoratepb.Insight/Changes": changes },
    });
    expect(asked).toEqual(timesMs);
  });

  it("are refused with a revision for each state that the keys may have had", async () => {
    const point = { kind: "time", text: "noon", atMs: 0 } as const;
    const check = (...revisions: number[]) =>
      requireOneState(
        point,
        4n,
        revisions.map((revision) => ({ revision: BigInt(revision) })),
      );
    await check();
    await expect(check(6, 6, 9)).rejects.toThrow(/too close to noon .*: give revision 4, 6 or 9$/);
    await expect(check(5, 6, 7, 8, 9, 10, 11, 12, 13)).rejects.toThrow(/ 4, 5, 6, 7, 8, 9, 10, 11, \.\.\. or 13$/);
  });

  it("may have no change between them", async () => {
    const changes = () => ChangesResponse.encode({ revisionAt: 5n });
    const run = await runFake(["log", "--rev=2h ago..1h ago", "a"], {
      answers: { ...responses, "/quoratepb.Insight/Changes": changes },
    });
    expect(run).toMatchObject({ exitCode: 0, stdout: "", stderr: "" });
  });

  it("are unknown to other servers", async () => {
    const run = await runFake(["diff", "--from=2h ago", "a"], { answers: responses });
    expect(run.stderr).toBe("Error: this server does not know when revisions were made: give a revision\n");
  });

  it("and authors are shown without what a terminal would obey", () => {
    const author = { user: "ann", address: "::1", program: "x\u001b[2J" };
    const note = ChangeNote.create({ ...author, timeUs: 1_767_225_600_000_000n });
    expect([timeText(note), authorText(note)]).toEqual(["2026-01-01T00:00:00Z", "ann@::1 x\\x1b[2J"]);
  });
});

describe("diff", () => {
  it("compares the keys of two revisions, and reads values only where they can differ", async () => {
    const run = await runFake(["diff", "--prefix", "", "--from=5"], { answers: responses });
    expect(run.stdout.match(/^(---|\+\+\+) .*/gm)).toEqual([
      ...["--- a  revision 5", "+++ a  revision 9", "--- b  revision 5", "+++ b  revision 9"],
      ...["--- c  revision 5", "+++ (no key)  revision 9", "--- d  revision 5", "+++ d  revision 9"],
      ...["--- (no key)  revision 5", "+++ e  revision 9"],
    ]);
    expect(run.stdout).toContain("-old\n+new\n");
    expect(run.stdout).toContain("(written again with the same value)\n");
  });
});

describe("arguments about the past", () => {
  const refused: [string, string][] = [
    ["log", "log command needs one key, one or more prefixes with --prefix, or --namespace"],
    ["log a b", "log command needs one key, one or more prefixes with --prefix, or --namespace"],
    ["log a --namespace shop", "--namespace cannot be combined with a key or --prefix"],
    ["log a --etcd-prefix /x", "--etcd-prefix needs --namespace"],
    ["log --namespace=", 'bad --namespace "", expecting lower-case letters, digits and "-"'],
    ["log --namespace shop/web", 'bad --namespace "shop/web", expecting lower-case letters, digits and "-"'],
    ["log a --rev=5..3", "bad --rev 5..3: it ends before it begins"],
    ["log a --rev=..", 'bad --rev "..", expecting 5, 5..9, 5.. or ..9'],
    ["log a --rev=x", 'bad --rev "x", expecting a revision, "2h ago" or 2026-12-18T10:00'],
    ["log a --limit=0", "bad --limit 0, expecting a number from 1 to 100000"],
    ["diff a", "diff command needs --from, the revision to begin with"],
    ["restore a", "restore command needs --rev, the revision to go back to"],
    ["diff a --from=2026-02-30", 'bad --from "2026-02-30", expecting a revision, "2h ago" or 2026-12-18T10:00'],
    ["restore a --rev=2026-12-18", "bad --rev 2026-12-18: it is in the future (without a zone, a time is local time)"],
    ["restore a --archive=file:///a", "restore command needs --rev, the revision to go back to"],
    ["restore a --snapshot=a --rev=", "restore command needs --rev, the revision to go back to"],
    ["restore a --rev=5 --archive=", "--archive is empty"],
    ["log a --archive=file:///a --snapshot=a", "only one of --archive and --snapshot can be given"],
    // Neither word is taken as a second key.
    ["restore a --archive FILE:///a", "restore command needs --rev, the revision to go back to"],
    ["restore a --archive file:/a", "restore command needs --rev, the revision to go back to"],
    ["log a --timeline=1", "--timeline needs --archive"],
    ["diff a --from=1 --temp-dir=a", "--temp-dir needs --archive or --snapshot"],
    ["restore a --rev=5 --max-txn-ops=1", "bad --max-txn-ops 1, expecting 2 or more"],
  ];
  for (const [line, message] of refused) {
    it(`are refused: ${line}`, async () => {
      const run = await runFake(line.split(" "));
      expect(run).toMatchObject({ exitCode: 128, stdout: "", stderr: `Error: ${message}\n`, requests: [] });
    });
  }

  it.each(["log --prefix --archive /mnt/backups a/", "diff a/ --prefix --archive backups --from=5"])(
    "do not take a path after --archive as a further prefix: %s",
    async (line) => {
      const run = await runFake(line.split(" "));
      expect(run).toMatchObject({ exitCode: 1, requests: [] });
      expect(run.stderr).toContain("the word after --archive could be its value or an argument");
    },
  );
});

it("names the command that reads backups in a build that cannot", async () => {
  const { exitCode, stderr } = await runFake(["log", "a", "--snapshot=a"]);
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('run "quorateutl history" with the same arguments')]);
});

describe("diffPairs", () => {
  const cases: [string, Uint8Array | undefined, Uint8Array | undefined, string[]][] = [
    ["lines", bytes("a\nb\nc"), bytes("a\nx\nc"), ["@@ -1,3 +1,3 @@", " a", "-b", "+x", " c"]],
    ["a new line end", bytes("a"), bytes("a\n"), ["@@ -1,1 +1,1 @@", "-a", "\\ No newline at end of file", "+a"]],
    ["codes of a terminal", undefined, bytes("\u001b[2J\tx"), ["@@ -0,0 +1,1 @@", "+\\x1b[2J\tx"]],
    [
      "no text",
      Uint8Array.of(0xff),
      undefined,
      [`-1 bytes, sha256 ${"a8100ae6aa1940d0b663bb31cd466142ebbdbd5187131b92d93818987832eb89"}`],
    ],
  ];
  for (const [name, from, to, lines] of cases) {
    it(`shows ${name}`, async () => {
      const pairOf = (value: Uint8Array | undefined) => value && KeyValue.create({ value });
      expect(await diffPairs(pairOf(from), pairOf(to))).toEqual(lines);
    });
  }
});
