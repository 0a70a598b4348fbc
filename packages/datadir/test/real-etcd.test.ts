import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, rmSync, truncateSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { convertInPlace } from "../src/conversion/convert-in-place.js";
import { findEtcdFiles } from "../src/index.js";
import { memberPaths } from "../src/member-directory.js";
import { readEtcdLog } from "../src/etcd-log/read-etcd-log.js";
import { readMemberLog } from "../src/member-log.js";
import { crashStates, targetIn } from "./crash-states.js";
import { ports, removeScratch, scratchDirectory } from "./scratch.js";

const program = process.env.PEER_ETCD ?? "etcd";
const isInstalled = spawnSync(program, ["--version"]).status === 0;

afterEach(removeScratch);

/** Runs etcd on Unix sockets until it serves or exits, and kills it. @returns its log if it served. */
async function tryEtcd(root: string, hasWalDir: boolean, whileServing = async () => {}): Promise<string | undefined> {
  const { dataDir, walDir } = targetIn(root, hasWalDir);
  const [client, peer] = ["unix://localhost:1", "unix://localhost:2"];
  const flags = [
    ...[`--data-dir=${dataDir}`, `--wal-dir=${walDir ?? ""}`, "--heartbeat-interval=10", "--election-timeout=50"],
    ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--initial-cluster=default=${peer}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
  ];
  const child = spawn(program, flags, { cwd: scratchDirectory(), stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(child, "close");
  let log = "";
  const served = new Promise<true>((resolve) => {
    child.stderr.on("data", (chunk) => {
      log += chunk;
      if (log.includes("ready to serve client requests")) resolve(true);
    });
  });
  try {
    if (!(await Promise.race([served, exited.then(() => false)]))) return undefined;
    await whileServing();
    return log;
  } finally {
    child.kill("SIGKILL");
    await exited;
  }
}

// It needs an installed etcd.
describe.skipIf(!isInstalled)("a real etcd (skipped when etcd is not installed)", () => {
  it.each([false, true])("never bootstraps after a crashed conversion (own log directory: %s)", async (hasWalDir) => {
    const root = scratchDirectory();
    const original = targetIn(root, hasWalDir);
    const refused = () => expect(convertInPlace(original, ports)).rejects.toThrow(/datadir\/in-use/);
    expect(await tryEtcd(root, hasWalDir, process.platform === "linux" ? refused : undefined)).toBeDefined();
    // The preallocated space would be copied for each step.
    const { log } = memberPaths(original.dataDir, original.walDir);
    for (const name of readdirSync(log)) truncateSync(`${log}/${name}`, 65_536);
    const { member, cluster } = readEtcdLog(log, 0);
    for (const state of await crashStates(root, hasWalDir)) {
      const target = targetIn(state, hasWalDir);
      const found = findEtcdFiles(target);
      const served = await tryEtcd(state, hasWalDir);
      if (found === "member") expect(served).toMatch(/restarting (local )?member/);
      else expect(served).toBeUndefined();
      expect(findEtcdFiles(target)).toBe(found);
      await convertInPlace(target, ports);
      const converted = readMemberLog(memberPaths(target.dataDir, target.walDir).log);
      expect(converted).toMatchObject({ kind: "quorate", member, cluster, hardState: { vote: member } });
      rmSync(state, { recursive: true });
    }
  });
});
