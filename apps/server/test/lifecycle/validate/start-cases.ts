// The directories and the settings from which the search draws its cases. None of them says which result is expected.
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import type { ClusterId, MemberId } from "@quorate/common";
import { writeEtcdFile } from "@quorate/datadir";
import { directoriesOf, writeEtcdLog } from "@quorate/datadir/internal";
import type { Written } from "./written-settings.js";

/** Data directories that real members have left. `older` is an earlier copy of `single`. */
export type Samples = Readonly<Record<"older" | "single" | "short" | "oneOfThree", string>>;

/** The place of one case. `root` is empty, and `data` is inside it. `others` are the peer URLs of absent members. */
export type Site = ReturnType<typeof directoriesOf> &
  Readonly<{ root: string; samples: Samples; peer: string; client: string; others: readonly [string, string] }>;

/** Prepares files. @returns the settings that it changes. */
type Change = (site: Site) => Written | undefined;

export const clusterOfThree = ({ peer, others }: Pick<Site, "peer" | "others">): string =>
  `m1=${peer},m2=${others[0]},m3=${others[1]}`;

const copy = (from: string, to: string): undefined => void cpSync(from, to, { recursive: true });
const remove = (path: string): undefined => void rmSync(path, { recursive: true, force: true });

function write(path: string, text = ""): undefined {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function patch(path: string, at: number, bytes: readonly number[]): undefined {
  const content = readFileSync(path);
  content.set(bytes, at);
  writeFileSync(path, content);
}

const segmentIn = (log: string): string => join(log, readdirSync(log).find((name) => name.endsWith(".wal")) as string);

/** Changes the copy of a sample. */
function from(sample: keyof Samples, change: Change = () => undefined): Change {
  return (site) => {
    copy(site.samples[sample], site.data);
    return { ...(sample === "oneOfThree" && { "initial-cluster": clusterOfThree(site) }), ...change(site) };
  };
}

function writeEtcd({ database, log }: Site): undefined {
  write(database);
  writeEtcdFile({ names: ["key", "meta"], entries: () => [] }, database);
  const ids = { member: 1n as MemberId, cluster: 2n as ClusterId };
  writeEtcdLog(log, { kind: "etcd", ...ids, hardState: undefined, snapshot: undefined, entries: [], tornBytes: 0 });
}

export const directoryStates: Readonly<Record<string, Change>> = {
  missing: () => undefined,
  empty: ({ data }) => void mkdirSync(data),
  intact: from("single"),
  "one of three": from("oneOfThree"),
  "new WAL directory": from("single", ({ root }) => ({ "wal-dir": join(root, "fast") })),
  "moved WAL": from("single", ({ root, log }) => {
    renameSync(log, join(root, "fast"));
    return { "wal-dir": join(root, "fast") };
  }),
  "older WAL": from(
    "single",
    ({ root, samples }) =>
      copy(directoriesOf(samples.older).log, join(root, "fast")) ?? { "wal-dir": join(root, "fast") },
  ),
  "another member's WAL": from("single", ({ root, samples }) => {
    copy(directoriesOf(samples.oneOfThree).log, join(root, "fast"));
    return { "wal-dir": join(root, "fast") };
  }),
  "no WAL": from("single", ({ log }) => remove(log)),
  "corrupt WAL": from("single", ({ log }) => patch(segmentIn(log), 200, [1, 2, 3, 4])),
  "torn WAL": from("single", ({ log }) => void appendFileSync(segmentIn(log), "torn")),
  "foreign WAL": from("single", ({ log }) => write(segmentIn(log), "not a log".repeat(20))),
  "outdated WAL": from("single", ({ snapshots }) =>
    write(join(snapshots, "log-outdated"), "recover/log-lost reason=x"),
  ),
  "no database": from("single", ({ database }) => remove(database)),
  "no database, short WAL": from("short", ({ database }) => remove(database)),
  "older database": from("single", ({ samples, database }) => copy(directoriesOf(samples.older).database, database)),
  "older database, short WAL": from("short", ({ samples, database }) =>
    copy(directoriesOf(samples.older).database, database),
  ),
  "truncated database": from("single", ({ database }) => void truncateSync(database, 5000)),
  "truncated database, short WAL": from("short", ({ database }) => void truncateSync(database, 5000)),
  "newer database format": from("single", ({ database }) => patch(database, 60, [0, 0, 0, 99])),
  "suspect database": from("single", ({ database }) => write(`${database}.suspect`, "a checksum has failed")),
  "interrupted replacement": from("single", ({ snapshots }) => void mkdirSync(join(snapshots, "lost.part"))),
  "copy of another member": from("oneOfThree", ({ others }) => ({
    name: "m2",
    "listen-peer-urls": others[0],
    "initial-advertise-peer-urls": others[0],
  })),
  etcd: writeEtcd,
  "etcd to convert": (site) => writeEtcd(site) ?? { "migrate-from-etcd": "true" },
  "etcd with an old backup": (site) => {
    writeEtcd(site);
    mkdirSync(join(site.log, "etcd-backup"));
    return { "migrate-from-etcd": "true" };
  },
  "member is a file": ({ member }) => write(member),
  "link to nothing": ({ root, data }) => void symlinkSync(join(root, "unmounted/data"), data),
  "WAL below a file": ({ root }) => write(join(root, "file")) ?? { "wal-dir": join(root, "file/wal") },
};

const socketOf = (root: string, bytes: number): string => `unix://${`${root}/`.padEnd(bytes, "s")}`;

export const settingChanges: Readonly<Record<string, Change>> = {
  "longest socket path": ({ root }) => ({ "listen-metrics-urls": socketOf(root, 108) }),
  "overlong socket path": ({ root }) => ({ "listen-metrics-urls": socketOf(root, 109) }),
  "socket at a file": ({ root }) => write(join(root, "s")) ?? { "listen-metrics-urls": `unix://${root}/s` },
  "one socket twice": ({ root }) => ({
    "listen-metrics-urls": `unix://${root}/s`,
    "listen-client-http-urls": `unix://${root}/s`,
  }),
  "one port twice": ({ peer }) => ({ "listen-metrics-urls": peer.replace("127.0.0.1", "localhost") }),
  "log file": ({ root }) => ({ "log-outputs": `stderr,${root}/log` }),
  "log in a missing directory": ({ root }) => ({ "log-outputs": `stderr,${root}/logs/log` }),
  "overlong log name": ({ root }) => ({ "log-outputs": `stderr,${root}/${"l".repeat(300)}` }),
  force: () => ({ "force-new-cluster": "true" }),
  "existing cluster of one": ({ peer }) => ({ "initial-cluster-state": "existing", "initial-cluster": `m1=${peer}` }),
  "other name": () => ({ name: "renamed" }),
  "join itself": ({ client }) => ({ join: client }),
  "join others": ({ others }) => ({ join: others[1] }),
  "join without the password": ({ root, others }) => ({
    join: others[1],
    "join-user": "root",
    "join-password-file": join(root, "password"),
  }),
  "discovery without its CA": ({ root, others }) => ({
    "initial-cluster": "",
    "discovery-token": "token",
    "discovery-endpoints": others[1].replace("http", "https"),
    "discovery-cacert": join(root, "ca.pem"),
  }),
  "no automatic repair": () => ({ "auto-repair": "false" }),
  "first data format": () => ({ "max-data-format": "1" }),
  "short election timeout": () => ({ "election-timeout": "100" }),
  "missing block file directory": ({ root }) => ({ "block-file-dir": join(root, "blocks") }),
};
