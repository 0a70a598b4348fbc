import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { eventually, findFreePort, MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { programPaths } from "../../src/ctl/ctl-replay.js";

const run = async (program: string, ...words: readonly string[]): Promise<string> =>
  (await promisify(execFile)(programPaths().get(program) ?? "", words)).stdout;
const ctl = (member: MemberProcess, ...words: readonly string[]): Promise<string> =>
  run("etcdctl", `--endpoints=${member.clientUrl}`, "--dial-timeout=60s", "--command-timeout=60s", ...words);
const colourAt = async (member: MemberProcess): Promise<string> =>
  (await ctl(member, "get", "colour", "--print-value-only")).trim();

async function raiseAlarm(member: MemberProcess, memberID: string, alarm: string): Promise<void> {
  const body = JSON.stringify({ action: "ACTIVATE", memberID, alarm });
  expect((await fetch(`${member.clientUrl}/v3/maintenance/alarm`, { method: "POST", body })).status).toBe(200);
}

const snapshots = mkdtempSync(`${tmpdir()}/quorate-snapshots-`);
afterAll(() => rmSync(snapshots, { recursive: true }));
beforeAll(async () => {
  await using member = await MemberProcess.launch();
  for (const colour of ["red", "blue"]) {
    await ctl(member, "put", "colour", colour);
    await ctl(member, "snapshot", "save", `${snapshots}/${colour}`);
  }
  const [, id = ""] = /"member_id":(\d+)/.exec(await ctl(member, "get", "colour", "-w", "json")) ?? [];
  for (const alarm of ["NOSPACE", "CORRUPT"]) await raiseAlarm(member, id, alarm);
  await ctl(member, "snapshot", "save", `${snapshots}/alarmed`);
}, 120_000);

type Three = readonly [MemberProcess, MemberProcess, MemberProcess];

/** Three members that are not started yet, each restored from the snapshot named, or empty. */
async function buildCluster(...sources: readonly (string | undefined)[]) {
  const ports = await Promise.all(sources.map(() => findFreePort()));
  const cluster = `--initial-cluster=${ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join(",")}`;
  const members = (await Promise.all(
    ports.map((peerPort, at) =>
      MemberProcess.prepare({ name: `m${at}`, peerPort, flags: [cluster, "--strict-reconfig-check=false"] }),
    ),
  )) as unknown as Three;
  const restore = async (member: MemberProcess, source: string): Promise<void> => {
    const dataDir = `${member.directory}/data`;
    rmSync(dataDir, { recursive: true, force: true });
    const own = [`--name=m${members.indexOf(member)}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
    await run("etcdutl", "snapshot", "restore", `${snapshots}/${source}`, `--data-dir=${dataDir}`, cluster, ...own);
  };
  await Promise.all(members.map((member, at) => sources[at] && restore(member, sources[at])));
  const dispose = async (): Promise<void> => void (await Promise.all(members.map((member) => member.dispose())));
  return { members, restore, cluster, [Symbol.asyncDispose]: dispose };
}

async function expectRejection(member: MemberProcess, cause: RegExp): Promise<void> {
  expect(await member.exit).toMatchObject({ code: 1 });
  const last = member.log.split("\n").findLast((line) => line.includes('"level":"fatal"'));
  expect(last).toMatch(cause);
  expect(last).toContain("restore each from the same snapshot file");
}

describe("members after a restore", { timeout: 180_000 }, () => {
  it("disarm the alarms of the former cluster's members, and no later ones", async () => {
    await using built = await buildCluster("alarmed", "alarmed", "alarmed");
    const [first] = built.members;
    for (const member of built.members) member.start();
    await eventually(async () => expect(await ctl(first, "alarm", "list")).toBe(""));
    for (const member of built.members) await ctl(member, "put", "colour", "green");
    await raiseAlarm(first, "1", "NOSPACE");
    expect(await ctl(first, "alarm", "list")).toMatch(/^memberID:1 +alarm:NOSPACE\n$/);
  });

  it("keep out one from another snapshot, and take it once it is restored from theirs", async () => {
    await using built = await buildCluster("red", "blue", "blue");
    const [odd, second, third] = built.members;
    for (const member of built.members) member.start();
    await expectRejection(odd, /this member, m0 .* at revision 2 .* but member m[12] .* at revision 3/);
    expect(await colourAt(second)).toBe("blue");
    await built.restore(odd, "blue");
    odd.start();
    expect(await colourAt(odd)).toBe("blue");

    // A member that joins later has the same origin, also after a restart.
    const peerPort = await findFreePort();
    const url = `http://127.0.0.1:${peerPort}`;
    await ctl(third, "member", "add", "late", "--learner", `--peer-urls=${url}`);
    const flags = [`${built.cluster},late=${url}`, "--initial-cluster-state=existing"];
    await using late = await MemberProcess.launch({ name: "late", peerPort, flags });
    await eventually(() => expect(late.log).toContain("ready to serve client requests"));
    await late.stop();
    await ctl(third, "put", "colour", "green");
    late.start();
    await eventually(async () => expect(await ctl(late, "get", "colour", "--consistency=s")).toContain("green"));
  });

  it("keep out one that was bootstrapped empty, and one left from an earlier restore of their snapshot", async () => {
    await using built = await buildCluster(undefined, "blue", "blue");
    const [first, second, left] = built.members;
    for (const member of built.members) member.start();
    await expectRejection(first, /this member, m0 .* was bootstrapped empty/);
    await ctl(left, "put", "colour", "discarded");

    await Promise.all([second.stop("SIGKILL"), left.stop("SIGKILL")]);
    await Promise.all([built.restore(first, "blue"), built.restore(second, "blue")]);
    for (const member of [first, second]) member.start();
    expect(await Promise.all([colourAt(first), colourAt(second)])).toEqual(["blue", "blue"]);
    left.start();
    await expectRejection(left, /this member, m2 .* cluster generation \w+, but member m[01] .* cluster generation/);
    expect(await colourAt(first)).toBe("blue");
  });
});

it("a member does not start on an interrupted restore", async () => {
  await using member = await MemberProcess.prepare();
  mkdirSync(`${member.directory}/data/restore.part`, { recursive: true });
  member.start();
  expect(await member.exit).toMatchObject({ code: 1 });
  expect(member.log).toMatch(/restore\.part.*run the same command again/);
});
