import { dirname } from "node:path";
import type { Client } from "@quorate/client";
import type { ClusterId, Disk, MemberId, PeerNetwork } from "@quorate/common";
import type { CoreOptions, Limits, RaftOptions, ReconfigOptions, StoreOptions } from "@quorate/core/contract";
import { MemberFiles } from "@quorate/datadir";
import { RealDisk } from "@quorate/wal/internal";
import { clientEndpoint } from "../join/client-endpoint.js";
import type { JoinAccess } from "../join/join-ports.js";
import type { MemberPorts, MemberSettings } from "../../member/member-options.js";
import type { StartedMember } from "./join-steps.js";
import { runStart } from "./run.js";
import type { PeerHistories, StartHost } from "./host.js";

/**
 * All a member needs to know, in one flat object for programs that embed one. Paths are absolute;
 * times are milliseconds, sizes bytes. `tickMs`, `segmentsKept` and `isReconfigStrict` are
 * `heartbeatMs`, `logFilesKept` and `strictReconfigCheck` of the settings.
 */
export type MemberOptions = Omit<CoreOptions, "raft" | "store" | "limits" | "bootstrap"> &
  Omit<RaftOptions, "heartbeatMs" | "logFilesKept"> &
  StoreOptions &
  Limits &
  Omit<ReconfigOptions, "strictReconfigCheck"> &
  Omit<MemberSettings, keyof CoreOptions> &
  Readonly<{
    tickMs: number;
    segmentsKept: number;
    isReconfigStrict: boolean;
  }>;

/** The same settings in the groups in which the parts of a member take them. */
export function settingsOf(options: MemberOptions): MemberSettings {
  const { tickMs, segmentsKept, isReconfigStrict, learnersMax, forcesNewCluster } = options;
  return {
    ...options,
    raft: { ...options, heartbeatMs: tickMs, logFilesKept: segmentsKept },
    store: options,
    limits: options,
    bootstrap: { strictReconfigCheck: isReconfigStrict, learnersMax, forcesNewCluster },
  };
}

/** The additional ports with which a simulation runs the daemon's complete start sequence. */
export type OpenPorts = MemberPorts &
  Readonly<{
    /**
     * The disk of the small state files in the data directory, and of the log. Absent: the files are on the machine's
     * disk.
     */
    stateDisk?: Disk | undefined;
    /**
     * Creates the network for a repair (a copy of the database from a peer), instead of `network`. It calls `removed`
     * if the cluster has removed the member.
     */
    connectForRepair?: (self: Readonly<{ member: MemberId; cluster: ClusterId }>, removed: () => void) => PeerNetwork;
    /** Exchanges what members remember of each other, by which a starting member finds out that it has lost data. */
    histories?: PeerHistories | undefined;
    /** As `--join`. `connect` makes a client of one endpoint that does not repeat calls. It needs `stateDisk`. */
    join?:
      | (Omit<JoinAccess, "connect"> &
          Readonly<{ urls: readonly string[]; peerUrls: readonly string[]; connect(url: string): Client }>)
      | undefined;
  }>;

/**
 * Opens a member's log and database, and starts it. With a `network`, it may first wait for a repair.
 * @throws WalError, MvccError, RecoverError.
 */
export async function openMember(options: MemberOptions, ports: OpenPorts): Promise<StartedMember> {
  const { databasePath: database, walDirectory, hasLogThread, hasStoreThread } = options;
  // A WAL with a thread of its own writes to the real disk, whatever the port is.
  const givenDisk = hasLogThread ? undefined : ports.disk;
  const log = givenDisk === undefined || ports.stateDisk !== undefined ? walDirectory : undefined;
  // The paths of the member's directories and of its database.
  const places = { member: dirname(database), snapshots: dirname(database), database, log };
  const files = new MemberFiles(places, ports.stateDisk ?? (hasStoreThread ? undefined : new RealDisk()));
  return runStart(
    settingsOf(options),
    { ...ports, files, logDisk: givenDisk ?? new RealDisk() },
    hostOf(options, ports),
  );
}

/** The caller has chosen the member's identity, and keeps other processes out of its directories. */
function hostOf(
  { isJoining }: MemberOptions,
  { histories, network, connectForRepair = network && (() => network), join }: OpenPorts,
): StartHost {
  return {
    histories,
    clusterState: isJoining === true ? "existing" : "new",
    lock: async () => {},
    identify: async () => ({ settings: {} }),
    join: join && { ...join, load: async () => ({ ...join, connect: (url) => clientEndpoint(join.connect(url)) }) },
    repair:
      connectForRepair &&
      ((repair) =>
        new Promise((resolve, reject) => {
          repair.run(connectForRepair(repair.identity, () => resolve("removed"))).then(resolve, reject);
        })),
  };
}
