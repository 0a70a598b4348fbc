import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type MemberId, RealClock, silentLogger } from "@quorate/common";
import { restoreSnapshot } from "@quorate/datadir";
import { memberPaths } from "@quorate/datadir/internal";
import { changeBuckets } from "@quorate/mvcc/internal";
import type { SimulatedMachine } from "@quorate/testkit";
import { clusterId } from "../sim-member.js";
import { databaseOf } from "./disk-faults.js";
import { stateDirectory } from "./host-disk.js";

/** Puts the files of a restore on an empty machine. */
export type Restore = (machine: SimulatedMachine) => void;

const restores = new Map<number, readonly Restore[]>();
/** A snapshot with only this role, as protobuf, has an origin, and still begins at the first revision. */
const role = { bucket: "authRoles", key: "r", value: Buffer.from("\x0a\x01r") };

/** Runs the real restore for each initial member, once, outside of simulated time. */
export async function restoresFor(size: number): Promise<readonly Restore[]> {
  const known = restores.get(size);
  if (known !== undefined) return known;
  const members = Array.from({ length: size }, (_, at) => ({
    id: BigInt(at + 1) as MemberId,
    name: `m${at + 1}`,
    peerURLs: [`http://10.0.0.${at + 1}:2380`],
    clientURLs: [],
    isLearner: false,
  }));
  const scratch = mkdtempSync(join(tmpdir(), "quorate-sim-"));
  try {
    const snapshot = join(scratch, "snapshot");
    changeBuckets(snapshot, [role]);
    const options = {
      snapshot,
      members,
      cluster: clusterId,
      skipsDigest: true,
      walDir: undefined,
      bumpRevision: undefined,
    };
    const made: Restore[] = [];
    for (const { id: member, name } of members) {
      const dataDir = join(scratch, name);
      await restoreSnapshot({ ...options, member, dataDir }, { clock: new RealClock(), logger: silentLogger });
      // Every second member lacks the record of its origin, as after a restore by an earlier release.
      made.push(restoreOf(dataDir, { hasOrigin: made.length % 2 === 0 }));
    }
    restores.set(size, made);
    return made;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function restoreOf(dataDir: string, { hasOrigin }: { hasOrigin: boolean }): Restore {
  const { database, log } = memberPaths(dataDir);
  const name = readdirSync(log).find((one) => one.endsWith(".wal")) as string;
  // The rest of the segment is preallocated.
  const [bytes, segment] = [readFileSync(database), Uint8Array.from(readFileSync(join(log, name)).subarray(0, 16_384))];
  const files = [{ directory: "/wal", name, content: segment }];
  const origin = Uint8Array.from(readFileSync(`${database}.origin`));
  if (hasOrigin) files.push({ directory: stateDirectory, name: "db.origin", content: origin });
  return (machine) => {
    const { disk } = machine;
    writeFileSync(databaseOf(machine), bytes);
    for (const file of files) {
      const path = `${file.directory}/${file.name}`;
      disk.makeDirectory(file.directory);
      disk.open(path, "create").close();
      disk.setContents(path, file.content.slice());
      for (const directory of [file.directory, "/"]) disk.syncDirectory(directory);
    }
  };
}
