// The responses that are stored with the data of each release (testdata/stored/README.md).
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { MemberProcess } from "@quorate/tests-harness";

const quoratectl = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));

/** Every start raises the term, so comparisons ignore it. */
export const withoutTerm = (json: string): string => json.replace(/"raft_term":\d+/, '"raft_term":0');

/** @returns what `quoratectl` prints, without the term. */
export function runAgainst(member: MemberProcess, ...words: string[]): string {
  const options = { encoding: "utf8", stdio: "pipe", maxBuffer: 16_000_000 } as const;
  return withoutTerm(execFileSync(quoratectl, [`--endpoints=${member.clientUrl}`, ...words], options));
}

/** A line for each quota and cluster setting. After a restore, the use of a quota is known only a moment later. */
function sharingLines(ask: (...words: string[]) => string): string[] {
  type Rows = Record<string, Record<string, unknown>[] | undefined>;
  const list = (command: string) => JSON.parse(ask(command, "list", "-w", "json")) as Rows;
  let { quotas = [] } = list("quota");
  for (let tries = 0; tries < 100 && quotas.some(({ measuring }) => measuring); tries++)
    quotas = list("quota").quotas ?? [];
  const { settings = [] } = list("config");
  return [
    ...quotas.map((one) => `quota ${one.prefix} ${one.used_bytes}/${one.bytes_limit} ${one.keys}/${one.keys_limit}`),
    ...settings.filter(({ source }) => source === "cluster").map(({ name, value }) => `setting ${name} ${value}`),
  ];
}

/** @returns the contents of a release's files, by name, as the member gives them now. */
export function responsesOf(
  member: MemberProcess,
  hashedRevisions: readonly string[],
  login: string | undefined,
): Record<string, string> {
  const ask = (...words: string[]): string => runAgainst(member, ...(login ? [`--user=${login}`] : []), ...words);
  const everything = ["get", "", "--prefix", "-w", "json"];
  const all = ask(...everything);
  const hashes = hashedRevisions.map((revision) => {
    const [, hash] = ask("endpoint", "hashkv", `--rev=${revision}`).trim().split(", ");
    return `hashkv ${revision} ${hash}`;
  });
  const [, revision] = /"revision":(\d+)/.exec(all) ?? [];
  const [, keys] = /"count":(\d+)/.exec(all) ?? [];
  const [, lease] = ask("lease", "list").split("\n");
  const lines = [...hashes, `revision ${revision}`, `lease ${lease}`, `keys ${keys}`, ...sharingLines(ask)];
  if (login) lines.push(`login ${login}`);
  return { "all.json": all, "at-70.json": ask(...everything, "--rev=70"), "expected.txt": `${lines.join("\n")}\n` };
}
