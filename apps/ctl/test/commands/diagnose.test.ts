import { setTimeout as sleep } from "node:timers/promises";
import {
  AuthenticateResponse,
  DiagnoseRequest,
  DiagnoseResponse,
  Member as ListedMember,
  MemberListResponse,
  ResponseHeader,
} from "@quorate/proto";
import { Finding, MemberCondition } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";

type Member = Readonly<{ hears: number[]; misses?: number[]; clusterId?: bigint; generation?: string }>;

/** Runs `diagnose` with each endpoint first, and expects one result. Each member says whose conditions it was given. */
async function diagnose(...members: (Member | undefined)[]): Promise<string> {
  const respond = (request: Uint8Array, { port = 0 }: { port: number | undefined }) => {
    const member = members[port - 1];
    if (member === undefined) return { status: 14, message: "connection refused", wasSent: false };
    const { hears, misses = [], clusterId = 1n, generation = "" } = member;
    const relayed = DiagnoseRequest.decode(request).relayed?.members.map(({ memberId }) => memberId) ?? [];
    return DiagnoseResponse.encode({
      header: ResponseHeader.create({ clusterId }),
      findings: [Finding.create({ sentence: `judged by ${port} with [${relayed}]` })],
      members: [...hears, ...misses].map((id) =>
        MemberCondition.create({ memberId: BigInt(id), silent: misses.includes(id), store: { generation } }),
      ),
    });
  };
  const outputs = new Set<string>();
  for (const first of members.keys()) {
    const endpoints = members.map((_, at) => `127.0.0.1:${((first + at) % members.length) + 1}`);
    const responses = { "/quoratepb.Insight/Diagnose": respond };
    const run = await runFake(["diagnose", `--endpoints=${endpoints}`], { answers: responses });
    expect([run.exitCode, run.log]).toEqual([0, []]);
    outputs.add(run.stdout);
  }
  expect(outputs.size).toBe(1);
  return [...outputs].join();
}

describe("diagnose --check", () => {
  it.each([
    [[], 0, ""],
    [[0], 0, ""],
    [[1, 0], 1, "Error: the diagnosis has a warning\n"],
    [[2, 1], 1, "Error: the diagnosis has a critical finding\n"],
  ])("prints findings of the severities %j as usual, and exits with %i", async (severities, exitCode, stderr) => {
    const findings = severities.map((severity) => Finding.create({ severity, sentence: "Found." }));
    const responses = { "/quoratepb.Insight/Diagnose": () => DiagnoseResponse.encode({ findings }) };
    for (const format of ["simple", "json"]) {
      const plain = await runFake(["diagnose", "-w", format], { answers: responses });
      expect(plain.exitCode).toBe(0);
      const checked = await runFake(["diagnose", "-w", format, "--check"], { answers: responses });
      expect(checked).toMatchObject({ exitCode, stdout: plain.stdout, stderr });
    }
  });
});

describe("diagnose with several endpoints", () => {
  it("has the majority judge what a cut-off member reports", async () => {
    const text = await diagnose(
      { hears: [1], misses: [2, 3] },
      { hears: [2, 3], misses: [1] },
      { hears: [3, 2], misses: [1] },
    );
    expect(text.trim()).toBe("NOTE      judged by 2 with [2,3,1]");
  });

  it("reports an endpoint that does not respond beside the diagnosis", async () => {
    expect(await diagnose(undefined, { hears: [2, 1] })).toMatch(
      /^WARNING +No member responds at 127.0.0.1:1.*judged by 2/s,
    );
  });

  it("prints each cause with its symptoms, among them the endpoint of a member that is away", async () => {
    const finding = Finding.create({
      severity: 1,
      kind: "member-away",
      sentence: "Gone.",
      advice: "Start it.",
      memberIds: [2n],
    });
    const symptom = Finding.create({ kind: "slow-request", sentence: "Slow.", advice: "See it." });
    const view = DiagnoseResponse.encode({
      findings: [finding, symptom],
      members: [MemberCondition.create({ memberId: 1n })],
      analysis: { causes: [{ finding, symptoms: [symptom], reactions: ["Elected."] }], risk: "No spare." },
    });
    const members = [ListedMember.create({ ID: 2n, clientURLs: ["http://gone:1"] })];
    const refused = { status: 14, message: "refused", wasSent: false };
    const { stdout } = await runFake(["diagnose", "--endpoints=well:1,gone:1,wrong:1"], {
      answers: {
        "/quoratepb.Insight/Diagnose": (_, { host }) => (host === "well" ? view : refused),
        "/etcdserverpb.Cluster/MemberList": () => MemberListResponse.encode({ members }),
      },
    });
    expect(stdout.replaceAll(/:1: .*/g, "").split("\n")).toEqual([
      "WARNING   Gone.",
      "          Symptom:  Slow.",
      "                    See it.",
      "          Symptom:  No member responds at gone",
      "          Response: Elected.",
      "          Action:   Start it.",
      "WARNING   No member responds at wrong",
      "          Action:   Check that the member is running, its log, the address and the TLS options.",
      "No spare.",
      "",
    ]);
  });

  it("prints each command on a line of its own, for the same cluster and user, without the password", async () => {
    const advice = 'Run: "quoratectl compaction 7 --command-timeout=10m", "quoratectl alarm disarm". Then wait.';
    const view = DiagnoseResponse.encode({ findings: [Finding.create({ sentence: "Full.", advice })] });
    const { stdout } = await runFake(["diagnose", "--endpoints=[::1]:1", "--user=o'neil:secret"], {
      // A command refuses a flag whose variable is set.
      env: { ETCDCTL_COMMAND_TIMEOUT: "30s" },
      answers: {
        "/quoratepb.Insight/Diagnose": () => view,
        "/etcdserverpb.Auth/Authenticate": () => AuthenticateResponse.encode({ token: "token" }),
      },
    });
    const program = "quoratectl --endpoints='[::1]:1' --user='o'\\''neil'";
    expect(stdout.split("\n").map((line) => line.trim())).toEqual([
      "NOTE      Full.",
      "Action:   Run:",
      `${program} compaction 7`,
      `${program} alarm disarm`,
      "Then wait.",
      "",
    ]);
  });

  it("stops waiting for a silent endpoint, but not for a slow diagnosis", async () => {
    const view = DiagnoseResponse.encode({ members: [MemberCondition.create({ memberId: 1n })] });
    const { stdout } = await runFake(["diagnose", "--endpoints=well:1,slow:1,silent:1", "--command-timeout=1h"], {
      answers: {
        "/quoratepb.Insight/Diagnose": (_, { host }) =>
          host === "silent" ? host : sleep(host === "slow" ? 1200 : 0, view),
        "/etcdserverpb.Cluster/MemberList": (_, { host }) => (host === "silent" ? host : new Uint8Array()),
      },
    });
    expect(stdout.match(/^WARNING.*/gm)).toEqual(["WARNING   No member responds at silent:1: the request timed out."]);
  });

  it("does not call a member silent that waits for a token and has no leader", async () => {
    const view = DiagnoseResponse.encode({ members: [MemberCondition.create({ memberId: 1n })] });
    const { stdout } = await runFake(["diagnose", "--endpoints=well:1,cut:1", "--command-timeout=1h"], {
      answers: {
        "/quoratepb.Insight/Diagnose": (_, { host }) => (host === "cut" ? "silent" : view),
        "/etcdserverpb.Cluster/MemberList": () => "silent",
        "/etcdserverpb.Maintenance/Status": () => ({ status: 14, message: "etcdserver: no leader", wasSent: true }),
      },
    });
    expect(stdout.match(/^WARNING.*:1/gm)).toEqual(["WARNING   There is no leader at cut:1"]);
  });

  it.each<[string, Member, Member]>([
    ["cluster IDs", { hears: [1] }, { hears: [1], clusterId: 2n }],
    ["bootstraps", { hears: [1], generation: "a" }, { hears: [1], generation: "b" }],
    ["quorums", { hears: [1, 3], misses: [2] }, { hears: [2] }],
  ])("notices different %s, and does not merge them", async (_, one, other) => {
    expect(await diagnose(one, other)).toMatch(/^CRITICAL +The endpoints serve 2 different stores.*by 1 with \[\]/s);
  });
});
