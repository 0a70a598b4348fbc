import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { commandDirectory } from "../../src/index.js";

const program = join(commandDirectory(), "quoratectl");
let member: MemberProcess;
beforeAll(async () => {
  member = await MemberProcess.launch();
});
afterAll(() => member.dispose());

function run(...words: readonly string[]): string {
  const { stdout, stderr } = spawnSync(program, [`--endpoints=${member.clientUrl}`, ...words], { encoding: "utf8" });
  return stdout + stderr.replaceAll(/^\{.*\n/gm, ""); // lines of the log
}

const author = / \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ 127\.0\.0\.1 quoratectl\/[\d.]+/g;

/** Without the blanks that make columns, and without times and authors. */
function log(...words: readonly string[]): string[] {
  return run("log", ...words)
    .replaceAll(/ +/g, " ")
    .replaceAll(author, "")
    .trim()
    .split("\n");
}

describe("the history of keys", () => {
  it("is listed, compared and restored, up to the last compaction", () => {
    run("put", "jobs/1", "sweep\nthe floor");
    run("put", "jobs/1", "sweep\nthe yard\u001b[2J");
    run("put", "other", "x");
    run("put", "jobs/2", "cook");
    run("del", "jobs/2");
    const changes = [
      "6 deleted jobs/2",
      "5 created jobs/2 4 B cook",
      "3 changed jobs/1 18 B sweep\\nthe yard\\x1b[2J",
      "2 created jobs/1 15 B sweep\\nthe floor",
    ];
    expect(log("--prefix", "jobs/")).toEqual(changes);
    expect(run("log", "--prefix", "jobs/").replaceAll(/ +/g, " ").match(author)).toHaveLength(4);
    expect(log("--prefix", "jobs/", "--rev=1d ago..")).toEqual(changes);
    expect(run("log", "--prefix", "jobs/", "--rev=2d ago..1d ago")).toBe("");
    expect(run("log", "--prefix", "jobs/", "--rev=..1d ago")).toBe("");
    expect(run("diff", "--prefix", "jobs/", "--from=1d ago")).toContain("--- (no key)  revision 1\n+++ jobs/1");
    const restoreTo = (moment: string) => run("restore", "--prefix", "jobs/", "--dry-run", `--rev=${moment}`);
    expect(restoreTo("1d ago")).toBe(restoreTo("1"));
    expect(run("diff", "--prefix", "jobs/", "--from=0s ago")).toBe("");
    expect(log("--prefix", "jobs/", "--limit=2")).toEqual([
      ...changes.slice(0, 2),
      "Older changes are left out, because --limit is 2. Raise it, or pass --rev.",
    ]);
    expect(run("log", "--prefix", "jobs/", "--limit=3", "-w=json")).toContain('"more":true');
    expect(log("--prefix", "jobs/", "--limit=4")).toEqual(changes);
    expect(log("--prefix", "jobs/", "--rev=3..5")).toEqual(changes.slice(1, 3));
    expect(run("diff", "jobs/1", "--from=2", "--to=5")).toBe(
      "--- jobs/1  revision 2\n+++ jobs/1  revision 5\n@@ -1,2 +1,2 @@\n sweep\n-the floor\n+the yard\\x1b[2J\n",
    );
    expect(run("restore", "--prefix", "jobs/", "--rev=2")).toBe(
      "restored  jobs/1\n1 restored, 0 deleted, 0 left as they are\n",
    );
    expect(run("restore", "--prefix", "jobs/", "--rev=5")).toBe(
      "restored  jobs/1\nrestored  jobs/2\n2 restored, 0 deleted, 0 left as they are\n",
    );
    expect(run("get", "--prefix", "jobs/", "--print-value-only")).toBe("sweep\nthe yard\u001b[2J\ncook\n");
    run("compaction", "6");
    const left = log("--prefix", "jobs/");
    expect(left.map((line) => line.slice(0, 16))).toEqual([
      "8 created jobs/2",
      "8 changed jobs/1",
      "7 changed jobs/1",
      "3 changed jobs/1",
      "Compacted at rev",
    ]);
    const gone =
      "Error: revision 4 has been compacted away: the oldest one that is left is 6; if the cluster has a continuous backup, add --archive";
    for (const words of [
      ["log", "--rev=4.."],
      ["diff", "--from=4"],
      ["restore", "--rev=4"],
    ]) {
      const advice = "; the restore is incomplete, and nothing was changed: remove the cause and run it again";
      expect(run(...words, "jobs/1")).toBe(`${gone}${words[0] === "restore" ? advice : ""}\n`);
    }
  });

  it("is not restored beyond a quota, until that is raised", () => {
    run("put", "tenant/1", "one");
    const { revision } = JSON.parse(run("put", "tenant/2", "two", "-w=json")).header;
    run("del", "--prefix", "tenant/");
    const restore = () => run("restore", "--prefix", "tenant/", `--rev=${revision}`);
    run("quota", "set", "tenant/", "--keys=1");
    expect(restore()).toMatch(/"tenant\/" is limited to 1 key; the restore is incomplete, and nothing was changed/);
    expect(run("get", "--prefix", "tenant/")).toBe("");
    run("quota", "set", "tenant/", "--keys=2");
    expect(restore()).toContain("2 restored");
  });
});
