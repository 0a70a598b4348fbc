import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { type ClusterId, type MemberId, silentLogger } from "@quorate/common";
import { MemberFiles, readMigration, writeEtcdFile, writeMigration } from "@quorate/datadir";
import { directoriesOf, memberPaths, writeEtcdLog } from "@quorate/datadir/internal";
import { RealDisk } from "@quorate/wal/internal";
import { describe, expect, it } from "vitest";
import { readConfig } from "../../../src/config/read-config.js";
import type { StartContext } from "../../../src/lifecycle/process/daemon.js";
import { failureOfStart } from "../../../src/lifecycle/start/explain-rejection.js";
import { memberSettings } from "../../../src/lifecycle/process/member-settings.js";
import { DaemonHost } from "../../../src/lifecycle/process/start-host.js";
import { runStart } from "../../../src/lifecycle/start/run.js";
import type { StartPorts } from "../../../src/lifecycle/start/start-ports.js";
import { scratchDirectory } from "../process/scratch.js";

/** The directory of an etcd member that has not received an entry yet. */
function etcdDirectory(): string {
  const dataDir = scratchDirectory();
  const { database, log } = memberPaths(dataDir);
  mkdirSync(`${dataDir}/member/snap`, { recursive: true });
  writeFileSync(database, "");
  writeEtcdFile({ names: ["key", "meta"], entries: () => [] }, database);
  const ids = { member: 1n as MemberId, cluster: 2n as ClusterId };
  writeEtcdLog(log, { kind: "etcd", ...ids, hardState: undefined, snapshot: undefined, entries: [], tornBytes: 0 });
  return dataDir;
}

/** Starts a member there, up to the step that would lock its directory. */
async function adopt(dataDir: string, ...flags: string[]) {
  const runtime = { version: "v24", platform: "linux", architecture: "x64" };
  const argv = [`--data-dir=${dataDir}`, ...flags];
  const result = readConfig({ argv, environment: {}, readFile: () => new Uint8Array(), runtime });
  if (result.kind === "exit") throw new Error(JSON.stringify(result));
  const { config } = result;
  const [lines, notices]: [string[], string[]] = [[], []];
  const logger = { ...silentLogger, info: (message: string) => void lines.push(message) };
  const processContext = { notifyInit: async (notice: string) => void notices.push(notice) };
  const directories = directoriesOf(config.dataDir, config.walDir);
  const files = new MemberFiles(directories);
  const passed = new Error("the start has got to the lock");
  const parts = { files, instanceId: "", checkBeforeJoiningEtcd: async () => {}, lock: () => Promise.reject(passed) };
  const host = new DaemonHost({ config, logger, processContext } as unknown as StartContext, parts);
  const ports = { logger: silentLogger, files, logDisk: new RealDisk() } as unknown as StartPorts;
  const error = await runStart(memberSettings(config, directories, undefined), ports, host).catch((thrown) => thrown);
  const failure = error === passed ? undefined : failureOfStart(error, config);
  return { refusal: failure && Object.values(failure.lines.at(-1)?.fields ?? {}).join(" "), lines, notices };
}

const setting = "--migrate-from-etcd";
const namesIn = (directory: string) => readdirSync(directory, { recursive: true });

describe("a start on etcd's data directory", () => {
  it("names the setting and changes nothing without it", async () => {
    const dataDir = etcdDirectory();
    const before = namesIn(dataDir);
    expect((await adopt(dataDir)).refusal).toContain(`${setting} is not set`);
    expect((await adopt(dataDir, setting, `--wal-dir=${dataDir}/other`)).refusal).toContain("its --wal-dir");
    expect(namesIn(dataDir)).toEqual(before);
  });

  it("converts it with progress, and needs the setting until the migration is finished", async () => {
    const dataDir = etcdDirectory();
    const { refusal: rejection, lines, notices } = await adopt(dataDir, setting);
    expect(rejection).toBeUndefined();
    expect(lines).toEqual(expect.arrayContaining(["conversion progress", "converted etcd's data directory"]));
    expect(notices[0]).toMatch(/^STATUS=Converting.*\nEXTEND_TIMEOUT_USEC=\d+$/);
    const untouched = { refusal: undefined, lines: [], notices: [] };
    expect(await adopt(dataDir, setting)).toEqual(untouched);
    expect((await adopt(dataDir)).refusal).toContain(`is migrating from etcd, and ${setting} is not set`);
    const { database } = memberPaths(dataDir);
    writeMigration(database, { etcdReleases: [], isFinished: true });
    for (const flags of [[], [setting]]) expect(await adopt(dataDir, ...flags)).toEqual(untouched);
    expect(readMigration(database)?.isFinished).toBe(true);
  });

  it("says why it cannot be converted", async () => {
    const dataDir = etcdDirectory();
    rmSync(memberPaths(dataDir).database);
    expect((await adopt(dataDir, setting)).refusal).toMatch(/cannot convert .*snap\/db is missing/);
  });
});
