import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { type MemberProcess, until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { call, contentsOf, logIn, prepareCluster, startOn } from "./stored-cluster.js";

type Sample = Readonly<{ size: number; hasAuth: boolean; contents: object }>;

const directory = fileURLToPath(new URL("../../testdata/states/", import.meta.url));
const command = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));
const samples = JSON.parse(readFileSync(`${directory}expected.json`, "utf8")) as Record<string, Sample>;

async function isConverted({ clientUrl }: MemberProcess): Promise<boolean> {
  return /^quorate_mvcc_converted 1/m.test(await (await fetch(`${clientUrl}/metrics?quorate`)).text());
}

// The harness fails the test if a member reports corruption, repairs itself or logs an error.
it.each(Object.entries(samples))("the data directories of %s open whole", async (name, { size, hasAuth, contents }) => {
  // A member checks its database once if an earlier run has reported corruption.
  const explained = name.includes("false-corruption") ? [/checking the database, in which damage was met/] : [];
  await using cluster = await prepareCluster({ size, explained });
  startOn(`${directory}${name}.tar.gz`, cluster);
  let token = "";
  for (const member of cluster.members) {
    if (hasAuth) token = await logIn(member);
    expect(await contentsOf(member, token)).toEqual(contents);
    await until("the conversion to data format 2", () => isConverted(member));
    expect(await contentsOf(member, token)).toEqual(contents);
  }
  const endpoints = `--endpoints=${cluster.members.map(({ clientUrl }) => clientUrl)}`;
  const login = hasAuth ? ["--user=root:secret"] : [];
  execFileSync(command, [endpoints, ...login, "--dial-timeout=60s", "--command-timeout=60s", "scrub"]);
  await call(cluster.members.at(-1) as MemberProcess, "kv/put", { key: "YQ==", value: "YQ==" }, token);
});
