import { WitnessAddRequest, WitnessRemoveResponse, WitnessStatusResponse } from "@quorate/proto";
import { Finding, MemberCondition, WitnessCondition, WitnessRecord } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { type FakeResponse, runFake } from "../fake-process-io.js";
import { hastyClock } from "../hasty-clock.js";

const responding = (method: string, response: FakeResponse) => ({
  answers: { [`/quoratepb.Witness/${method}`]: () => response },
});
const member = (id: bigint, witness?: Partial<WitnessCondition>) =>
  MemberCondition.create({
    memberId: id,
    memberName: `m${id}`,
    ...(witness === undefined ? { silent: true } : { witness: WitnessCondition.create(witness) }),
  });
const statusOf = (memberIds: bigint[], members: MemberCondition[], kind?: string) =>
  WitnessStatusResponse.encode({
    url: "s3://bucket/\x1bprefix",
    redundant: kind === undefined,
    record: WitnessRecord.create({ number: 3n, term: 2n, memberIds, timeUs: 1_000_000n }),
    members,
    findings: kind === undefined ? [] : [Finding.create({ severity: 1, kind, sentence: "Sentence.", advice: "Do." })],
  });
const redundant = statusOf([1n, 2n], [member(2n, {}), member(1n, {})]);
const alone = statusOf([1n], [member(1n, { alone: true, problem: "lost" }), member(2n)], "witness-alone");
const waiting = statusOf([1n], [member(2n, {}), member(1n)], "witness-waiting");

describe("witness status", () => {
  it("shows a redundant cluster, without control characters", async () => {
    const { stdout, exitCode } = await runFake(["witness", "status", "--check"], responding("Status", redundant));
    expect(exitCode).toBe(0);
    expect(stdout).toBe(`Witness:    s3://bucket/\ufffdprefix
Redundant:  yes, either member may fail
Record:     number 3 of 1970-01-01T00:00:01.000Z, term 2
Member m1:  current, reaches the witness
Member m2:  current, reaches the witness
`);
  });

  it.each([
    [alone, "serves alone, cannot use the witness\nMember m2:  does not respond\n\nWARNING   Sentence.\n"],
    [waiting, "Member m2:  not current, reaches the witness\n"],
    [new Uint8Array(0), "The cluster has no witness.\n"],
  ])("fails only with --check if the cluster is not redundant (%#)", async (response, text) => {
    const run = (...flags: string[]) => runFake(["witness", "status", ...flags], responding("Status", response));
    expect(await run()).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(text) });
    expect(await run("--check")).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(text) });
  });

  it("prints JSON", async () => {
    const { stdout } = await runFake(["witness", "status", "-w", "json"], responding("Status", redundant));
    expect(JSON.parse(stdout)).toMatchObject({ redundant: true, record: { number: 3, member_ids: [1, 2] } });
  });

  it("prefers the member that serves alone to the one that waits for it", async () => {
    const responses = [waiting, waiting, alone];
    const { stdout } = await runFake(["witness", "status", "--endpoints=127.0.0.1:1,127.0.0.1:2"], {
      answers: { "/quoratepb.Witness/Status": () => responses.shift() ?? "silent" },
    });
    expect(stdout).toContain("serves alone");
  });
});

describe("witness add and remove", () => {
  it("sends the URL", async () => {
    const { requests, stdout } = await runFake(["witness", "add", "s3://b/p"], responding("Add", new Uint8Array(0)));
    expect(requests.map(({ message }) => WitnessAddRequest.decode(message))).toEqual([{ url: "s3://b/p" }]);
    expect(stdout).toBe("Witness s3://b/p added.\n");
  });

  it("waits longer than a member does for a peer that hangs", async () => {
    const clock = hastyClock();
    await runFake(["witness", "add", "s3://b/p"], { unanswered: "silent", clock });
    // A member catches up for at most 2 s, and then waits 25 s for the peer's probe.
    expect(clock.nowMs()).toBeGreaterThan(27_000);
  });

  it("succeeds with a warning if the witness is lost", async () => {
    const response = WitnessRemoveResponse.encode({ warning: "it is lost" });
    expect(await runFake(["witness", "remove"], responding("Remove", response))).toMatchObject({
      exitCode: 0,
      stdout: "Witness removed.\n",
      stderr: "Warning: it is lost\n",
    });
  });
});

it.each(["add", "add a b", "remove s3://b", "status x"])("refuses the arguments of witness %s", async (words) => {
  expect(await runFake(["witness", ...words.split(" ")])).toMatchObject({ exitCode: 128, requests: [] });
});

it.each(["add s3://b", "remove", "status"])("says that an older member does not know witness %s", async (words) => {
  const unanswered = { status: 12, message: "unknown service", wasSent: true };
  const { stderr } = await runFake(["witness", ...words.split(" ")], { unanswered });
  expect(stderr).toMatch(/^Error: this endpoint does not support a witness/);
});
