// The archives were written by the first release with continuous backup. They must never be written again.
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ArchiveWriter, type Batch, openObjectStore, readVerification } from "@quorate/backup";
import { openDatabaseFile } from "@quorate/datadir";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import { parseTime } from "../../src/offline/backup/target.js";
import { runOffline } from "./run-offline.js";

type State = { what: string; hash: number; hashRevision: number; compactRevision: number; time?: string };

const fixture = join(import.meta.dirname, "../fixtures/backup-v1");
const states = JSON.parse(readFileSync(join(fixture, "states.json"), "utf8")) as Record<"plain" | "encrypted", State[]>;
const plain = `file://${fixture}/plain`;
const encrypted = [`file://${fixture}/encrypted`, `--key-file=${fixture}/key.txt`];
const scratch = mkdtempSync(join(tmpdir(), "quorate-backup-"));
let made = 0;
const fresh = (): string => join(scratch, String(++made));
afterEach(() => {
  for (const name of readdirSync(scratch)) rmSync(join(scratch, name), { recursive: true });
}, 60_000);
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const hashOf = async (path: string) => JSON.parse((await runOffline("hashkv", path, "-w", "json")).stdout) as object;

/** @returns the path of the restored database, which keeps its revision unless `words` say otherwise. */
async function restore(...words: string[]): Promise<string> {
  const directory = fresh();
  const { exitCode, stderr } = await runOffline(
    "backup",
    "restore",
    "--bump-revision=0",
    ...words,
    `--data-dir=${directory}`,
  );
  expect(exitCode, stderr).toBe(0);
  return join(directory, "member/snap/db");
}

function countsOf(path: string): number[] {
  const database = openDatabaseFile(path);
  const counts = ["authUsers", "authRoles", "lease"].map((bucket) => [...database.entries(bucket)].length);
  database.close();
  return counts;
}

describe("backup restore", { timeout: 60_000 }, () => {
  it.each(states.plain)("gives the cluster's HashKV at the revision of $what", async (state) => {
    expect(state).toMatchObject(await hashOf(await restore(plain, `--to-revision=${state.hashRevision}`)));
  });

  it("gives the cluster's HashKV at times in an encrypted archive", async () => {
    for (const state of states.encrypted.filter((_, n) => n % 2 === 1 && n < 7)) {
      const time = new Date(Date.parse(state.time ?? "") + 5.5 * 3_600_000).toISOString().replace("Z", "+05:30");
      expect(state).toMatchObject(await hashOf(await restore(...encrypted, `--to-time=${time}`)));
    }
  });

  it("gives the users, roles and leases of the point", async () => {
    expect(countsOf(await restore(plain, "--to-revision=3"))).toEqual([0, 0, 0]);
    expect(countsOf(await restore(plain, "--to-revision=5"))).toEqual([1, 1, 1]);
    expect(countsOf(await restore(plain, "--to-revision=12"))).toEqual([1, 1, 2]);
    expect(countsOf(await restore(...encrypted))).toEqual([2, 1, 1]);
  });

  it("bumps the revision and marks it compacted", async () => {
    const database = await restore(plain, "--bump-revision=1000", "--mark-compacted");
    expect(await hashOf(database)).toMatchObject({ hashRevision: 1014, compactRevision: 1014 });
  });

  it("starts above the archive's revisions by default, and tells the other members how to get the same data", async () => {
    const member = (name: string, port: number) => [
      `--name=${name}`,
      `--data-dir=${join(scratch, name)}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${port}`,
      "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2",
    ];
    const first = await runOffline("backup", "restore", plain, "--to-revision=5", ...member("a", 1), "-w", "json");
    const { point, revision, startRevision } = JSON.parse(first.stdout);
    expect([revision, startRevision]).toEqual([5, 2_000_000_000]);
    expect(point).toMatch(/ --to-revision=5 --start-revision=2000000000$/);
    await runOffline("backup", "restore", plain, ...point.split(" "), ...member("b", 2));
    const [a, b] = [await hashOf(join(scratch, "a/member/snap/db")), await hashOf(join(scratch, "b/member/snap/db"))];
    expect(a).toMatchObject({ hashRevision: 2_000_000_000, compactRevision: 2_000_000_000 });
    expect(b).toEqual(a);
  });

  it("writes a private snapshot file and does not replace one", async () => {
    const file = fresh();
    expect((await runOffline("backup", "restore", ...encrypted, `--output=${file}`)).stdout).toContain(
      "Restored revision 14 ",
    );
    expect(states.encrypted.at(-1)).toMatchObject(await hashOf(file));
    expect([statSync(file).mode & 0o777, existsSync(`${file}.restore.part`)]).toEqual([0o600, false]);
    expect((await runOffline("snapshot", "restore", file, `--data-dir=${fresh()}`)).exitCode).toBe(0);
    expect((await runOffline("backup", "restore", plain, `--output=${file}`)).stderr).toContain("exists");
  });

  it("writes a snapshot file for an older etcd", async () => {
    const file = fresh();
    await runOffline("backup", "restore", plain, `--output=${file}`, "--etcd-version=3.6");
    expect((await runOffline("snapshot", "status", file)).stdout).toMatch(/, 14, .*, 3\.6\.0\n$/);
  });

  it.each([
    [[plain, "--to-revision=15"], "revision 15 is outside the retained range; the nearest point is revision 14 ("],
    [[plain, "--to-time=2001-01-01T00:00:00Z"], "the nearest point is revision 1 ("],
    [[plain, "--to-time=2031-03-09T14:03:00"], "is not an RFC 3339 time with a zone"],
    [[plain, "--to-revision=2", "--to-index=9"], "only one of"],
    [[plain, "--timeline=1"], "the archive has no timeline 1"],
    [[plain, "--bump-revision=1"], "--mark-compacted required"],
    [[plain, "--start-revision=14"], "must be above the restored revision, 14"],
    [
      [plain, "--to-revision=5", "--start-revision=14"],
      "has reached revision 14, so clients would see revisions twice",
    ],
    [[plain, "--to-revision=5", "--bump-revision=2", "--mark-compacted"], "would start at revision 7, but timeline"],
    [[plain, "--start-revision=99", "--bump-revision=0"], "only one of"],
    [[plain, "--etcd-version=3.6"], "needs --output"],
    [[plain, "--output=file"], "pass --data-dir to"],
    [encrypted.slice(0, 1), "is encrypted, and no key file was given"],
    [[`file://${scratch}/nothing`], "there is no backup at this URL"],
  ])("refuses case %# and leaves nothing", async (words, message) => {
    const directory = fresh();
    const { exitCode, stderr } = await runOffline("backup", "restore", ...words, `--data-dir=${directory}`);
    expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining(message)]);
    expect(existsSync(directory) ? readdirSync(directory) : []).toEqual([]);
  });
});

describe("backup list and verify", { timeout: 60_000 }, () => {
  it.each([[[plain]], [encrypted]])("accept archive %#", async (words) => {
    expect((await runOffline("backup", "list", words[0] as string)).stdout).toMatch(
      /revision 1 \(.*\) to revision 14 \(/,
    );
    const [verified] = JSON.parse(
      (await runOffline("backup", "verify", ...words, "--no-record", "-w", "json")).stdout,
    ).timelines;
    expect(verified.latest).toMatchObject({
      revision: 14,
      hash: states[words.length === 1 ? "plain" : "encrypted"].at(-1)?.hash,
    });
    expect(verified.hashesCompared).toBeGreaterThan(1);
  });

  it("name an altered object and the last good point", async () => {
    const copy = fresh();
    cpSync(join(fixture, "plain"), copy, { recursive: true });
    const name = readdirSync(copy, { recursive: true, encoding: "utf8" })
      .filter((one) => /log.*-r14-/.test(one))
      .sort()[0] as string;
    writeFileSync(
      join(copy, name),
      readFileSync(join(copy, name)).map((byte, at) => (at === 60 ? byte ^ 1 : byte)),
    );
    const { exitCode, stderr } = await runOffline("backup", "verify", `file://${copy}`);
    expect([exitCode, stderr]).toEqual([
      1,
      expect.stringMatching(`${name} is corrupt.*last good point before it is revision 1[0-3] `),
    ]);
  });

  it("accept known damage once asked to, and still name it", async () => {
    const copy = fresh();
    cpSync(join(fixture, "plain"), copy, { recursive: true });
    const name = readdirSync(copy, { recursive: true, encoding: "utf8" }).find((one) =>
      /log.*-r2-/.test(one),
    ) as string;
    writeFileSync(join(copy, name), "corrupt");
    const verify = (...words: string[]) => runOffline("backup", "verify", `file://${copy}`, ...words);
    expect(await verify()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("once with --accept-damage") });
    expect((await verify("--accept-damage", "--no-record")).stderr).toContain("only one of");
    expect((await verify("--accept-damage")).exitCode).toBe(0);
    expect(await verify()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining(": accepted damage, "),
      stderr: expect.stringContaining(`Accepted damage: object ${name} is corrupt`),
    });
  });

  it("show a bar and record the result, if the target allows that", async () => {
    const copy = fresh();
    cpSync(join(fixture, "plain"), copy, { recursive: true });
    const archive = { store: openObjectStore(`file://${copy}`), key: undefined };
    const verify = (...words: string[]) => runOffline("backup", "verify", `file://${copy}`, ...words);
    expect((await verify("--no-record")).stderr).toMatch(/^\[[#.]{20}\] +\d+% /m);
    expect(await readVerification(archive)).toBeUndefined();
    await verify();
    expect(await readVerification(archive)).toEqual({ timeMs: expect.any(Number), basesToReplace: [] });
    rmSync(join(copy, "v1/verification"));
    mkdirSync(join(copy, "v1/verification"));
    expect(await verify()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("is not recorded") });
  });

  it("name a wrong key", async () => {
    const keyFile = fresh();
    writeFileSync(keyFile, "ab".repeat(32));
    for (const command of ["list", "verify"]) {
      expect((await runOffline("backup", command, encrypted[0] as string, `--key-file=${keyFile}`)).stderr).toContain(
        "wrong key: object v1/base/",
      );
    }
  });
});

describe("backup delete", { timeout: 60_000 }, () => {
  it("needs a timeline, and --force for the default one", async () => {
    const copy = fresh();
    cpSync(join(fixture, "plain"), copy, { recursive: true });
    const backup = (command: string, ...words: string[]) => runOffline("backup", command, `file://${copy}`, ...words);
    const timeline = `--timeline=${JSON.parse((await backup("list", "-w", "json")).stdout).timelines[0].id}`;
    expect((await backup("delete")).stderr).toContain("--timeline is required");
    expect((await backup("delete", "--timeline=1")).stderr).toContain("the archive has no timeline 1");
    expect((await backup("delete", timeline)).stderr).toContain("restored by default; --force");
    expect((await backup("verify")).exitCode).toBe(0);
    expect((await backup("delete", timeline, "--force")).stdout).toContain("Deleted timeline");
    expect((await backup("list")).stderr).toContain("there is no backup at this URL");
  });
});

describe("backup set-default", { timeout: 60_000 }, () => {
  it("ends the doubt between two histories, which fails a restore, a verification and a deletion", async () => {
    const copy = fresh();
    cpSync(join(fixture, "plain"), copy, { recursive: true });
    const backup = (command: string, ...words: string[]) => runOffline("backup", command, `file://${copy}`, ...words);
    const timeline = `--timeline=${JSON.parse((await backup("list", "-w", "json")).stdout).timelines[0].id}`;
    const options = { store: openObjectStore(`file://${copy}`), key: undefined, minLeaseTtlSeconds: 2 };
    const empty = await ArchiveWriter.open(
      { ...options, cluster: 0x18ec545ad059d283n, entryAt: () => undefined },
      { clock: { wallMs: Date.now } },
    );
    const entry = { index: 1, term: 1, kind: "normal", data: new Uint8Array() } as Batch["entries"][number];
    await empty.append({ entries: [entry], marks: [{ index: 1, revision: 1, timeMs: 0 }] });
    for (const failed of [await backup("restore", `--output=${fresh()}`), await backup("verify")])
      expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`${timeline} has revision 1 `) });
    expect((await backup("list")).stdout).toContain("one of several that may be the intended one");
    expect((await backup("delete", timeline)).stderr).toContain("may be the intended one");
    expect((await backup("set-default")).stderr).toContain("--timeline is required");
    expect((await backup("set-default", `--timeline=${empty.timeline}`)).stderr).toContain("has no complete base");
    expect((await backup("set-default", timeline)).stdout).toContain("is now restored by default");
    expect((await backup("restore", `--output=${fresh()}`)).stdout).toContain("Restored revision 14 ");
    expect((await backup("verify")).exitCode).toBe(0);
  });
});

describe("parseTime", () => {
  it("reads offsets and fractions, and refuses what is no time", () => {
    const same = ["2031-03-09T14:03:00.25Z", "2031-03-09t09:03:00.250999999-05:00", "2031-03-09 14:03:00,25+00:00"];
    expect(same.map(parseTime)).toEqual(same.map(() => Date.UTC(2031, 2, 9, 14, 3, 0, 250)));
    for (const text of ["", "2031-03-09", "2031-02-30T00:00:00Z", "2031-03-09T24:00:00Z", "2031-03-09T14:03:00+25:00"])
      expect(parseTime(text)).toBeUndefined();
  });
});
