import {
  DiagnoseResponse,
  MemberListResponse,
  PutResponse,
  ResponseHeader,
  TraceRequest,
  TraceResponse,
  TracesRequest,
  TracesResponse,
} from "@quorate/proto";
import { Finding, MemberCondition, TraceSpan, TraceSummary } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { type FakeSettings, runFake } from "../fake-process-io.js";

const id = "00000000000000010001019b76daa800";
const summary = TraceSummary.create({
  id,
  method: "etcdserverpb.KV/Put",
  memberId: 1n,
  memberName: "one",
  startUs: 1_767_225_600_000_000n,
  durationUs: 800_000n,
  explanation: "Put took 800 ms: 790 ms waiting for fdatasync on member two",
});
const span = { memberId: 1n, memberName: "one" };
const trace = TraceResponse.encode({
  trace: summary,
  spans: [
    TraceSpan.create({ ...span, id: "1", name: "etcdserverpb.KV/Put", durationUs: 800_000n }),
    TraceSpan.create({
      ...span,
      id: "2",
      parentId: "1",
      name: "core.replicate",
      offsetUs: 5000n,
      durationUs: 795_000n,
    }),
    TraceSpan.create({
      ...span,
      id: "3",
      parentId: "2",
      name: "core.sync",
      memberName: "two",
      offsetUs: 400_000n,
      durationUs: 400_000n,
    }),
    TraceSpan.create({
      ...span,
      id: "4",
      parentId: "2",
      name: "core.sync",
      memberName: "\u001b[2Jx",
      offsetUs: -9n,
      open: true,
    }),
  ],
  silentMembers: [255n],
});
const member: FakeSettings = {
  answers: {
    "/etcdserverpb.KV/Put": () => PutResponse.encode({}),
    "/quoratepb.Insight/Trace": () => trace,
    "/quoratepb.Insight/Traces": () => TracesResponse.encode({ traces: [summary], silentMembers: [255n] }),
    "/quoratepb.Insight/Diagnose": () =>
      DiagnoseResponse.encode({
        findings: [Finding.create({ severity: 1, sentence: "The disk of member \u0007 is slow.", advice: "Buy one." })],
      }),
  },
};

const drawing = [
  "Put took 800 ms: 790 ms waiting for fdatasync on member two",
  `etcdserverpb.KV/Put  one    ${"█".repeat(48)}  800 ms`,
  `  core.replicate     one    ${"█".repeat(48)}  795 ms`,
  `    core.sync        two    ${" ".repeat(24)}${"█".repeat(24)}  400 ms`,
  `    core.sync        \ufffd[2Jx  ▏${" ".repeat(47)}  in progress`,
  "No response from member ff.",
  "",
].join("\n");

describe("trace", () => {
  it("lists what the members remember, as it was asked", async () => {
    const run = await runFake(["trace", "--failed", "--min-duration=1.5s", "--method=etcdserverpb.KV/Put"], member);
    expect(run.stdout).toBe(
      `2026-01-01T00:00:00.000Z   800 ms  one  ${id}  ${summary.explanation}\nNo response from member ff.\n`,
    );
    expect(TracesRequest.decode(run.requests[0]?.message ?? new Uint8Array())).toMatchObject({
      failed: true,
      minDurationUs: 1_500_000n,
      method: "etcdserverpb.KV/Put",
      limit: 20n,
    });
  });

  it("draws one request, and nothing that a terminal would obey", async () => {
    const run = await runFake(["trace", id], member);
    expect(run.stdout.replaceAll(/ +(?=\n)/g, "")).toBe(drawing);
    expect(TraceRequest.decode(run.requests[0]?.message ?? new Uint8Array())).toEqual({ id, exportedNames: true });
    const json = await runFake(["trace", id, "-w", "json"], member);
    expect(TraceRequest.decode(json.requests[0]?.message ?? new Uint8Array()).exportedNames).toBe(false);
  });

  it("calls silent members by their names, where they have one", async () => {
    const members = [{ ID: 255n, name: "two", peerURLs: [], clientURLs: [], isLearner: false }];
    const responses = {
      ...member.answers,
      "/etcdserverpb.Cluster/MemberList": () => MemberListResponse.encode({ members }),
    };
    for (const words of [["trace"], ["trace", id]]) {
      expect((await runFake(words, { answers: responses })).stdout).toMatch(/\nNo response from member two\.\n$/);
    }
  });

  it("lists the other requests of an application's trace", async () => {
    const related = [{ ...summary, id: "other", method: "etcdserverpb.KV/Range", explanation: "" }];
    const responses = { "/quoratepb.Insight/Trace": () => TraceResponse.encode({ trace: summary, related }) };
    const { stdout } = await runFake(["trace", id], { answers: responses });
    expect(stdout).toMatch(/\nOther requests of this trace:\n.* other {2}etcdserverpb.KV\/Range\n$/);
  });

  describe("with a member that is cut off", () => {
    const failed = {
      ...summary,
      id: "f".repeat(32),
      memberId: 2n,
      memberName: "two",
      durationUs: 5_000_000n,
      explanation: "Put failed",
    };
    const notFound = { status: 5, message: "quorate: no member remembers this request", wasSent: true };
    /** Member 3 is down. */
    const responses: FakeSettings["answers"] = {
      "/quoratepb.Insight/Trace": (request, { port }) =>
        port === 2 && TraceRequest.decode(request).id === failed.id
          ? TraceResponse.encode({ trace: failed })
          : notFound,
      "/quoratepb.Insight/Traces": (request, { port = 0 }) => {
        const { local, after } = TracesRequest.decode(request);
        const own = port === 1 ? summary : failed;
        if (after !== "" && after !== own.id) return notFound;
        const header = ResponseHeader.create({ memberId: BigInt(port) });
        const silentMembers = local ? [] : [BigInt(3 - port), 3n];
        return TracesResponse.encode({ header, traces: after === "" ? [own] : [], count: 1n, silentMembers });
      },
    };
    const run = (...words: string[]) => runFake(["trace", "--endpoints=a:1,b:2", ...words], { answers: responses });
    const idsIn = (text: string) => text.match(/[0-9a-f]{32}/g);

    it("lists its requests too, in pages, and names only the member that nobody reaches", async () => {
      const { stdout } = await run();
      expect([idsIn(stdout), stdout.match(/No response.*/g)]).toEqual([
        [failed.id, id],
        ["No response from member 3."],
      ]);
      expect(idsIn((await run("--limit=1")).stdout)).toEqual([failed.id]);
      expect(idsIn((await run(`--after=${failed.id}`)).stdout)).toEqual([id]);
    });

    it("finds its request", async () => {
      expect((await run(failed.id)).stdout).toMatch(/^Put failed\n/);
    });

    it("names the member that may have a request that the others lack", async () => {
      const { exitCode, stderr } = await run("0".repeat(32));
      expect([exitCode, stderr.match(/No response.*/g)]).toEqual([1, ["No response from member 3."]]);
    });
  });

  it("reports a refusal rather than the endpoint that is down", async () => {
    const responses: FakeSettings["answers"] = {
      "/quoratepb.Insight/Traces": (_, { port }) =>
        port === 1
          ? { status: 14, message: "connection refused", wasSent: false }
          : { status: 7, message: "etcdserver: permission denied", wasSent: true },
    };
    const { stderr } = await runFake(["trace", "--endpoints=a:1,b:2", "--command-timeout=200ms"], {
      answers: responses,
    });
    expect(stderr).toContain("Error: etcdserver: permission denied");
  });

  it("refuses more than one id", async () => {
    expect((await runFake(["trace", id, id], member)).exitCode).toBe(128);
  });
});

describe("--trace", () => {
  it("draws the request of any command beside its output", async () => {
    const run = await runFake(["--trace", "put", "k", "v"], member);
    expect([run.exitCode, run.stdout]).toEqual([0, "OK\n"]);
    expect(run.stderr.replaceAll(/ +(?=\n)/g, "")).toBe(drawing);
    const asked = TraceRequest.decode(run.requests[1]?.message ?? new Uint8Array());
    expect(asked.id).toMatch(/^[0-9a-f]{32}$/);
  });

  it("says so when the server remembers nothing", async () => {
    const responses = {
      ...member.answers,
      "/quoratepb.Insight/Trace": () => ({ status: 12, message: "?", wasSent: true }),
    };
    const run = await runFake(["--trace", "put", "k", "v"], { answers: responses });
    expect([run.exitCode, run.stdout, run.stderr]).toEqual([0, "OK\n", "No trace: the server is not Quorate\n"]);
  });
});

describe("diagnose", () => {
  it("says what is wrong and what to do", async () => {
    const run = await runFake(["diagnose"], member);
    expect(run.stdout).toBe("WARNING   The disk of member \ufffd is slow.\n          Action:   Buy one.\n");
  });

  it("says that nothing is", async () => {
    const responses = {
      "/quoratepb.Insight/Diagnose": () =>
        DiagnoseResponse.encode({ members: [MemberCondition.create({}), MemberCondition.create({})] }),
    };
    expect((await runFake(["diagnose"], { answers: responses })).stdout).toBe(
      "No problems found. Members checked: 2\n",
    );
  });

  it("lists the members of each version", async () => {
    const members = [
      MemberCondition.create({ memberName: "a", version: "0.2.0+0a1b2c3d" }),
      MemberCondition.create({ memberName: "b" }),
      MemberCondition.create({ memberName: "c", version: "0.2.0+0a1b2c3d" }),
    ];
    const responses = { "/quoratepb.Insight/Diagnose": () => DiagnoseResponse.encode({ members }) };
    expect((await runFake(["diagnose"], { answers: responses })).stdout).toBe(
      "No problems found. Members checked: 3\nVersions: 0.2.0+0a1b2c3d (a, c), unknown (b)\n",
    );
  });

  const rejection = (status: number, message: string) => ({ status, message, wasSent: true });
  const quick = ["diagnose", "--command-timeout=300ms"];

  it("reports a missing leader when authentication times out", async () => {
    const responses = {
      "/etcdserverpb.Auth/Authenticate": () => rejection(14, "etcdserver: request timed out"),
      "/etcdserverpb.Maintenance/Status": () => rejection(14, "etcdserver: no leader"),
    };
    const run = await runFake([...quick, "--user=root:secret"], { answers: responses });
    expect(run.stdout).toMatch(/^CRITICAL {2}There is no leader at 127.0.0.1:2379.*\n.*endpoints of all members/);
    expect(run.exitCode).not.toBe(0);
  });

  it("adds nothing to a refused password", async () => {
    const message = "etcdserver: authentication failed, invalid user ID or password";
    const responses = { "/etcdserverpb.Auth/Authenticate": () => rejection(3, message) };
    const run = await runFake([...quick, "--user=root:wrong"], { answers: responses });
    expect([run.stdout, run.stderr]).toEqual(["", `Error: ${message}\n`]);
  });

  it("names every endpoint when none responds", async () => {
    const run = await runFake([...quick, "--endpoints=a:1,b:2"], { unanswered: "silent" });
    expect(run.stdout.match(/No member responds at \w:\d/g)).toEqual([
      "No member responds at a:1",
      "No member responds at b:2",
    ]);
    expect(run.exitCode).toBe(1);
  });
});
