// `log`, `diff` and `restore` with several prefixes or a namespace, on each source of the history.
import { createClient, prefix } from "@quorate/client";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BackupWorkspace } from "./backup-source.js";

const work = new BackupWorkspace();
const snapshot = `${work.directory}/snapshot.db`;
const prefixes = { words: ["--prefix", "c/", "a/", "a/2"], keys: ["a/1", "c/1", "a/2"] };
const namespace = {
  words: ["--namespace", "shop"],
  keys: ["/registry/pods/shop/web", "/registry/namespaces/shop", "/registry/services/specs/shop/web"],
};
/** The pods fill more than a page on each side of the namespace. */
const pods = ["other", "zoo"].flatMap((name) => Array.from({ length: 1100 }, (_, n) => `/registry/pods/${name}/${n}`));
const others = ["b/1", "/registry/events/shop/one", "/registry/pods/shop-2/web", ...pods];
let member: MemberProcess;
let good: bigint;

beforeAll(async () => {
  member = await MemberProcess.launch({ flags: work.memberFlags });
  await work.firstBase(member);
  await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 60_000 });
  for (let at = 0; at < others.length; at += 100) {
    await client.txn({ success: others.slice(at, at + 100).map((key) => client.text.op.put(key, "{}")) });
  }
  for (const key of [...prefixes.keys, ...namespace.keys]) good = (await client.text.put(key, "{}")).header.revision;
  await client.text.delete(prefix(""));
  await work.output(member, "snapshot", "save", snapshot);
  await work.archived(member, good + 1n);
}, 300_000);

afterAll(async () => {
  await member.dispose();
  work[Symbol.dispose]();
}, 120_000);

const keysIn = (text: string, line: RegExp) => Array.from(text.matchAll(line), ([, key]) => key);

describe.each([[[]], [["--archive"]], [[`--snapshot=${snapshot}`]]])("with %j", { timeout: 300_000 }, (source) => {
  it.each([prefixes, namespace])("$words selects its keys and no others", async ({ words, keys }) => {
    const output = (...line: string[]) => work.output(member, ...line, ...source, ...words);
    expect(keysIn(await output("log"), / created +(\S+)/g)).toEqual(keys.toReversed());
    expect(keysIn(await output("diff", `--from=${good}`), /^--- (\S+)/gm)).toEqual(keys.toSorted());
    const restored = keysIn(await output("restore", `--rev=${good}`, "--dry-run"), /^restored +(\S+)/gm);
    expect(restored.toSorted()).toEqual(keys.toSorted());
  });
});

describe("then", { timeout: 300_000 }, () => {
  it("--archive takes a following URL as its value, and a following key as a key", async () => {
    const log = await work.output(member, "log", "--archive", work.archiveUrl, "a/1");
    expect(await work.output(member, "log", "--archive", "a/1")).toBe(log);
    expect((await work.ctl(member, "log", "--archive", "", "a/1")).stderr).toContain("--archive is empty");
  });

  it("restore writes nothing if one prefix is mistyped or empty", async () => {
    const restore = (other: string) => work.ctl(member, "restore", `--rev=${good}`, "--prefix", "a/", other);
    expect((await restore("typo/")).stderr).toMatch(/no key begins with "typo\/".*nothing was changed/);
    expect((await restore("")).stderr).toContain("one of the prefixes is empty");
  });

  it("the log has the last changes from before a compaction", async () => {
    await work.output(member, "compaction", `${good}`);
    for (const { words, keys } of [prefixes, namespace]) {
      const log = await work.output(member, "log", "--limit=5", ...words);
      expect(keysIn(log, / created +(\S+)/g)).toEqual(keys.toReversed().slice(0, 2));
    }
  });
});
