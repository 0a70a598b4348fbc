import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { responsesOf, runAgainst, withoutTerm } from "../../src/stored/responses.js";

const releases = fileURLToPath(new URL("../../testdata/stored/", import.meta.url));
const offlineCommand = fileURLToPath(new URL("../../../../bin/quorateutl", import.meta.url));

/** Asks the member what was asked of the release. */
function currentResponses(member: MemberProcess, expected: string): Record<string, string> {
  const revisions = [...expected.matchAll(/^hashkv (\d+) /gm)].map(([, revision]) => revision as string);
  return responsesOf(member, revisions, /^login (.*)$/m.exec(expected)?.[1]);
}

/** Authentication is still enabled, and the user `reader` may read `/app/` and nothing else. */
function expectPermissions(member: MemberProcess): void {
  const reader = "--user=reader:secret";
  expect(runAgainst(member, reader, "get", "/app/", "--prefix", "--keys-only")).toMatch(/^\/app\//);
  expect(() => runAgainst(member, reader, "get", "/other")).toThrow("permission denied");
  expect(() => runAgainst(member, reader, "put", "/app/new", "1")).toThrow("permission denied");
  expect(() => runAgainst(member, "get", "/app/")).toThrow("user name is empty");
}

const commits = readdirSync(releases, { withFileTypes: true }).flatMap((entry) =>
  entry.isDirectory() ? [entry.name] : [],
);

/** The recorded answers of a release, by file name. */
function recordedResponses(commit: string): Record<string, string> {
  const read = (name: string): string => readFileSync(join(releases, commit, name), "utf8");
  const names = ["all.json", "at-70.json", "expected.txt"];
  return Object.fromEntries(names.map((name) => [name, withoutTerm(read(name))]));
}

describe("a data directory that a released version has written", () => {
  it.each(commits)("of %s opens whole, and again after a stop", async (commit) => {
    const recorded = recordedResponses(commit);
    await using member = await MemberProcess.prepare();
    const data = join(member.directory, "data");
    mkdirSync(data);
    execFileSync("tar", ["xzf", join(releases, commit, "data.tar.gz"), "-C", data]);
    for (let start = 0; start < 2; start++) {
      member.start();
      await member.waitForPort(member.clientPort);
      expect(currentResponses(member, recorded["expected.txt"] as string)).toEqual(recorded);
      if (/^login /m.test(recorded["expected.txt"] as string)) expectPermissions(member);
      await member.stop();
    }
  });
});

describe("a continuous backup that a released version has written", () => {
  const archiveOf = (commit: string): string => join(releases, commit, "archive.tar.gz");
  /** A restored cluster has new IDs. */
  const withoutIds = (responses: Record<string, string>): string[] =>
    Object.values(responses).map((text) => text.replace(/"cluster_id":\d+,"member_id":\d+,/, ""));

  it.each(commits.filter((commit) => existsSync(archiveOf(commit))))("of %s restores whole", async (commit) => {
    const recorded = recordedResponses(commit);
    await using member = await MemberProcess.prepare();
    const { directory, peerUrl } = member;
    execFileSync("tar", ["xzf", archiveOf(commit), "-C", directory]);
    writeFileSync(join(directory, "key"), "ab".repeat(32));
    const source = [`file://${directory}/archive`, `--key-file=${directory}/key`];
    const target = [
      `--data-dir=${directory}/data`,
      `--initial-cluster=default=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ];
    execFileSync(offlineCommand, ["backup", "restore", "--bump-revision=0", ...source, ...target], { stdio: "pipe" });
    member.start();
    await member.waitForPort(member.clientPort);
    expect(withoutIds(currentResponses(member, recorded["expected.txt"] as string))).toEqual(withoutIds(recorded));
    if (/^login /m.test(recorded["expected.txt"] as string)) expectPermissions(member);
  });
});
