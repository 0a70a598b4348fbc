import { existsSync, rmSync, statSync } from "node:fs";
import { type Random, RealRandom } from "@quorate/common";
import { type Identity, type MemberRecord, migrationPath, writeMigration } from "@quorate/datadir";
import { lockFileWithSqlite, inspectDatabase } from "@quorate/mvcc";
import { type DirectoryLock, lockDirectory, RealDisk } from "@quorate/wal";
import type { Config } from "../config/config.js";
import { type Directories, directoriesOf, hasLog, prepareDirectories } from "./data-directory.js";
import type { PeerTls } from "@quorate/transport";
import type { AskPeer } from "./ask-peer.js";
import { DiskRoom } from "./disk-room.js";
import { type DiscoverPorts, discoverCluster } from "./discover-cluster.js";
import type { AskUrl } from "./remote-cluster.js";
import { writeLines } from "./life-log.js";
import { guardRepeatedForce } from "./repeated-force.js";
import type { ConfirmForce } from "../member/member-options.js";
import { RecoverError } from "../member/recover-error.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../failure/start-failure.js";
import { JoinFiles } from "../join/join-files.js";
import { type JoinSteps, joinStepsOf } from "./join-steps.js";

/** The ground on which a member starts. */
export type Prepared = Readonly<{
  kind: "prepared";
  directories: Directories;
  /** Keeps other processes out; release it last. */
  lock: DirectoryLock;
  /** There is a log: it says who the member is, and the settings that found a cluster do not count. */
  isInitialised: boolean;
  /** Ids as the settings have them. Undefined only for a member with a log whose settings no longer give any. */
  identity: Identity | undefined;
  /** A member of a cluster that exists: it begins with nothing, and waits for the leader. */
  isJoining: boolean;
  room: DiskRoom;
  confirmForce: ConfirmForce;
  /** The members as far as they are known before the log tells. */
  known: readonly MemberRecord[];
  /** The name that the peers' certificates must have, if it is not that of the host in their URL. */
  peerServerName?: string | undefined;
  /** Present with `--join`. */
  join?: JoinSteps | undefined;
}>;

/** The process that has opened the ports. `instance` is what it answers on its peer port. */
export type Starter = Readonly<{ instance: string; random: Random }>;

/** What preparing needs of the world. */
export type PreparePorts = Omit<DiscoverPorts, "askAs"> &
  Readonly<{
    askPeer: AskPeer;
    /** How `https` peers are spoken to. */
    peerTls: PeerTls | undefined;
    starter?: Starter | undefined;
  }>;

/** Beside the election timeout: how long a peer may take to answer while the start waits for it. */
const askBaseMs = 1000;

/**
 * Makes the directories, waits until no other process has them, and derives who a new member is. Call it when the sockets are open: a port in use is told
 * of at once, a directory in use is waited for.
 */
export async function prepareStart(config: Config, ports: PreparePorts): Promise<Prepared | StartFailure> {
  const directories = directoriesOf(config.dataDir, config.walDir);
  const made = prepareDirectories(directories);
  if (!isLines(made)) return made;
  writeLines(ports.logger, made);
  const lock = await lockDirectory(
    directories.member,
    { ...ports, lockFile: lockFileWithSqlite },
    { reportedPath: directories.database },
  );
  try {
    const prepared = await prepareLocked(config, { directories, lock }, ports);
    if (prepared.kind === "failure") lock.release();
    return prepared;
  } catch (error) {
    lock.release();
    throw error;
  }
}

async function prepareLocked(
  config: Config,
  { directories, lock }: Pick<Prepared, "directories" | "lock">,
  ports: PreparePorts,
): Promise<Prepared | StartFailure> {
  const timeoutMs = askBaseMs + config.raft.electionMs;
  const ask: AskUrl = (url) => ports.askPeer(url, { timeoutMs, tls: ports.peerTls });
  const files = new JoinFiles(directories, new RealDisk());
  const { instance, random } = ports.starter ?? { instance: "", random: new RealRandom() };
  const join = joinStepsOf(config, directories, { ...ports, files, ask, instance, random });
  if (files.isSettingAside && join === undefined) return unfinishedReplacement(config);
  // A member that runs on its log again, as after --force-new-cluster, must not be replaced at a later start.
  if (join === undefined || join.obstacle !== undefined) files.setLogOutdated(false);
  const isInitialised = hasLog(directories.log) && !files.isSettingAside && !files.isLogOutdated;
  if (!isInitialised && join?.obstacle !== undefined) {
    refuseDatabaseWithoutLog(directories.database);
    return join.obstacle;
  }
  if (!isInitialised && join === undefined) {
    refuseDatabaseWithoutLog(directories.database);
    files.markJoined(); // a learner that an operator adds now is not to promote itself later
  }
  const confirmForce = guardRepeatedForce(
    directories.member,
    { isForced: config.bootstrap.forcesNewCluster },
    { logger: ports.logger, ask },
  );
  const room = new DiskRoom([directories.member, directories.log], ports);
  await room.start();
  const ready = { kind: "prepared", directories, lock, room, isInitialised, confirmForce, join } as const;
  const enrolled = isInitialised ? undefined : await join?.enroll();
  if (enrolled !== undefined) return "kind" in enrolled ? enrolled : { ...ready, ...enrolled };
  const isJoining = !config.bootstrap.isNewCluster || files.isJoining;
  // Whose log it is, and with whom, is in the log; others need not be asked, and may be down.
  const saidByLog = { ...ready, identity: undefined, isJoining, known: [] };
  if (isInitialised && isJoining) return saidByLog;
  const askAs = (serverName: string | undefined): AskUrl => {
    if (isInitialised) return neverAsk;
    const tls = ports.peerTls === undefined ? undefined : { ...ports.peerTls, serverName };
    return (url) => ports.askPeer(url, { timeoutMs, tls });
  };
  const { founding, peerServerName } = await discoverCluster(config, { isInitialised }, { ...ports, askAs });
  if (founding.kind === "founding") {
    writeLines(ports.logger, founding.lines);
    // Before the log is created, since a member with a log does not ask again. Without a log, a record is left over.
    if (founding.migration !== undefined) writeMigration(directories.database, founding.migration);
    else if (!isInitialised) rmSync(migrationPath(directories.database), { force: true });
    return { ...ready, identity: founding.identity, isJoining, known: founding.known, peerServerName };
  }
  return isInitialised ? saidByLog : founding;
}

/**
 * Looks before a log is created: a new, empty one would stand in the way of the real one.
 * @throws RecoverError; MvccError for a file that is no usable database.
 */
function refuseDatabaseWithoutLog(path: string): void {
  if (!existsSync(path) || statSync(path).size === 0) return;
  const applied = inspectDatabase(path).applied.index;
  if (applied > 0) throw new RecoverError({ code: "recover/log-behind-database", applied, lastKept: 0 });
}

function unfinishedReplacement({ name }: Config): StartFailure {
  const failure = bootstrapFailed(`the replacement of member ${name} was interrupted, and --join is not set`);
  return withAdvice(failure, "Start the member with --join to complete it.");
}

const neverAsk: AskUrl = () => Promise.reject(new Error("a member with a log asks nobody"));

function isLines(made: ReturnType<typeof prepareDirectories>): made is Extract<typeof made, readonly unknown[]> {
  return Array.isArray(made);
}
