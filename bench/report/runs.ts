// What the results in bench/results have in common.

export interface Row {
  id: string;
  name: string;
  unit: string;
  better: "more" | "less";
  quorate: { value: number }[];
  peer: { value: number }[];
}

/** What `pnpm bench --json` writes. */
export interface Run {
  date: string;
  version: string;
  peer?: string | undefined;
  machine: {
    processors: number;
    processor: string;
    memoryGb: number;
    fileSystem: string;
    commit: string;
    isCommitClean: boolean;
  };
  settings: { keys: number; valueBytes: number; seconds: number; isQuick: boolean };
  rows: Row[];
}

export type Conditions = Pick<Run, "date" | "version" | "peer" | "machine">;

/** When and at which commit a run was measured. */
export function provenance({ date, machine }: Pick<Run, "date" | "machine">): string {
  return `${date.slice(0, 10)} at commit ${machine.commit}${machine.isCommitClean ? "" : " with uncommitted changes"}`;
}

/** What was compared, and when. The commit tells a later build from the release. */
export function conditionsOf({ version, peer, date, machine }: Conditions): string {
  const against = peer === undefined ? "" : ` against ${peer}`;
  return `Quorate ${version}+${machine.commit}${against} on ${date.slice(0, 10)}`;
}

/** The hardware of a page's runs. There are several machines only after an incomplete `npm run figures`. */
export function machineOf(runs: readonly Pick<Run, "machine">[]): string {
  const machines = new Set(
    runs.map(({ machine: { processors, processor, memoryGb, fileSystem } }) => {
      // `stat -f` has one name for the three versions, which share their magic number.
      const name = fileSystem === "ext2/ext3" ? "ext4" : fileSystem;
      return `${processors} virtual CPUs (${processor}), ${memoryGb} GB of memory and ${name}`;
    }),
  );
  return [...machines].join("; or ");
}

/** For a table with the results of several runs. They differ only after an incomplete `npm run figures`. */
export const conditionsOfAll = (runs: readonly Conditions[]): string =>
  [...new Set(runs.map(conditionsOf))].join(";\n");
