// Assembles a member: it recovers the WAL and the database, builds the state machine, the core (Raft, apply and
// reads) and the features (such as backups) on them, and connects an API layer. The core and the features together
// are the core. It opens no sockets, so the daemon, embedding and the simulation all share it.
import { ApiLayer, type Readiness } from "@quorate/api/grpc";
import { AuthSpans, AuthStore, Passwords, SimpleTokens } from "@quorate/auth";
import type { ClusterId, Disk, MemberId } from "@quorate/common";
import { Pacing } from "@quorate/common/internal";
import { MemberCore, openCore } from "@quorate/core";
import { type CorePorts, type FromCore, responseBoundsOf } from "@quorate/core/contract";
import { checkpointIntervalMinSeconds } from "@quorate/core/lease";
import { packageTracer } from "@quorate/core/tracing";
import type { Watch } from "@quorate/core/watch";
import { RequestIds } from "@quorate/core/wire";
import type { MemberFiles } from "@quorate/datadir";
import { type FeatureAccess, openFeatures } from "@quorate/features";
import type { BackupSource } from "@quorate/features/backup";
import { type CorruptionHandler, describeCorruption, writeCorruptionMarkerSync } from "@quorate/features/integrity";
import { importMigration, loadMigration } from "@quorate/features/migration";
import { LeaseSpans, Lessor } from "@quorate/lease";
import { MvccError, WatchHub } from "@quorate/mvcc";
import { isCorruptionError } from "@quorate/mvcc/internal";
import { loadState, type MemberState, type StoredMigration } from "@quorate/state-machine";
import type { GrpcServices } from "@quorate/transport";
import { settingsCatalog } from "../config/cluster-settings.js";
import { ApiRouter } from "./api-router.js";
import { ApiServices } from "./api-services.js";
import { canServeLocally } from "./can-serve-locally.js";
import type { MemberPorts, MemberSettings } from "./member-options.js";
import { recoverMember, type RecoveredMember } from "./recover.js";
import { buildVersion } from "../ports/build-version.js";

/** The most bytes of history that are read in one step for watchers that catch up. */
const historyBytesMax = 8_388_608;

/** A running member without its listeners: the WAL, the database, the core and one API layer. */
export type Member = Readonly<{
  id: MemberId;
  cluster: ClusterId;
  state: MemberState;
  files: MemberFiles;
  core: MemberCore & FeatureAccess;
  /** The API layer on the main thread. */
  api: ApiLayer;
  /** When this member was started, in milliseconds since the Unix epoch. It seeds the request IDs. */
  startMs: number;
  /** Registers the receiver of the responses for an API thread, which sends its requests to `core`. */
  attachApiThread(threadIndex: number, receive: (message: FromCore) => void): void;
  watchHub: WatchHub<Watch>;
  /** Resolves when clients may be served. */
  ready: Promise<void>;
  /** Whether clients may be answered from this member's own data while it reaches no leader. */
  canServeLocally(): boolean;
  /** Sets what the health service of gRPC reports. */
  reportReadiness(readiness: Readiness): void;
  /** Registers the services that clients call. */
  register(services: GrpcServices): void;
  /** Ends all streams, and makes the health service report NOT_SERVING. Unary calls continue. */
  endStreams(): void;
  /**
   * Transfers leadership if this member is the leader. Call it first when stopping. It takes at most the request
   * timeout.
   */
  transferLeadership(): Promise<void>;
  /** Handles an uncaught error. Corruption may lead to a repair; anything else is fatal. */
  fail(error: Error): void;
  /** Fails pending requests, persists the state that a restart needs, and closes all files. */
  stop(): Promise<void>;
}>;

type OpeningPorts = MemberPorts & Readonly<{ files: MemberFiles; logDisk: Disk }>;

/**
 * Opens a member's log and database as they are, and starts it. `lifecycle/start/plan.ts` decides when.
 * @throws WalError, MvccError, RecoverError.
 */
export async function startMember(
  settings: MemberSettings,
  givenPorts: OpeningPorts,
  options: Readonly<{ readsWholeLog: boolean }>,
): Promise<Member> {
  let corruptionHandler: CorruptionHandler | undefined;
  const fatal = (error: Error): void => {
    if (corruptionHandler?.onFatalError(error) === true) return;
    // The next start then checks the whole database.
    if (isCorruptionError(error)) writeCorruptionMarkerSync(givenPorts.files, { reason: describeCorruption(error) });
    givenPorts.fatal(error);
  };
  const onCorruption: NonNullable<CorePorts["onCorruption"]> = (error, options) =>
    corruptionHandler?.onCorruption(error, options);
  const storeFailed = (error: Error): void => {
    if (corruptionHandler?.onStoreFailure(error) !== true) fatal(error);
  };
  // `Pacing` limits the rate of background work on the WAL and the store.
  const pacing = new Pacing(givenPorts);
  const ports = { ...givenPorts, fatal, storeFailed, pacing, onCorruption };
  const { recovered, state } = await recoverState(settings, ports, options);
  // The code for a migration from etcd is loaded only while one is in progress.
  const openMigration = state.compatibility.isMigrating ? await importMigration() : undefined;
  const { member, cluster } = recovered.identity;
  const recoveredIndex = recovered.log.lastIndex;
  const startMs = ports.clock.wallMs();
  const requestIds = new RequestIds(member, startMs, { threadIndex: 0, threadCount: 1 + (settings.apiThreads ?? 0) });
  const watchHub = new WatchHub<Watch>(recovered.mvcc, {
    bytesMax: Math.min(historyBytesMax, responseBoundsOf(settings).watchBytes / 4),
    revisionBytesMax: responseBoundsOf(settings).watchRevisionBytes,
  });
  const router = new ApiRouter(requestIds);
  const network = ports.network ?? ports.connect?.({ member, cluster }, state);
  // A write that has failed for lack of space counts, whatever the file system reports.
  const hasFreeSpace = (): boolean =>
    (ports.hasFreeSpace?.() ?? true) && recovered.wal.stats().isDiskFull !== true && !recovered.mvcc.isDiskFull();
  const { createBackup } = ports;
  const backupOptions = {
    files: ports.files,
    walDirectory: settings.walDirectory,
    minLeaseTtlSeconds: minLeaseTtlSeconds(settings),
    // A timeline is one unbroken history in the backup archive. A forced new cluster may diverge from the archived one.
    startsTimeline: settings.bootstrap.forcesNewCluster === true,
  };
  const backup = createBackup && ((source: BackupSource) => createBackup(source, backupOptions, ports));
  const { files, logDisk: disk } = ports;
  const core = openCore(
    { ...recovered, state, watchHub, requestIds, walDirectory: settings.walDirectory, disk, files, pacing },
    settings,
    { ...ports, network, hasFreeSpace, buildVersion, passwords: ports.passwords ?? new Passwords() },
    (message) => router.receive(interceptCorruptionError(message, state, ports)),
  );
  // `access` has the features that code outside the core may call.
  const { features, access } = openFeatures(core, {
    origin: recovered.origin,
    openMigration,
    settingsCatalog: ports.settingsCatalog ?? catalogWithoutFlags(settings),
    createBackup: backup,
    restart: ports.restart,
    divertClients: ports.divertClients,
    checkpointLog: (): Promise<void> => memberCore.checkpointLog(),
  });
  const memberCore = Object.assign(new MemberCore(core, features), access);
  corruptionHandler = access.integrity.corruptionHandler;
  const api = new ApiLayer({ link: memberCore, ids: requestIds, memory: memberCore.traces }, settings, ports);
  router.attach(0, (message) => api.receive(message));
  const apiServices = new ApiServices(api, ports);
  memberCore.start();
  return {
    id: member,
    cluster,
    state,
    files: ports.files,
    core: memberCore,
    api,
    startMs,
    attachApiThread: (threadIndex, receive) => router.attach(threadIndex, receive),
    watchHub,
    ready: memberCore.ready,
    canServeLocally: () => canServeLocally({ ...recovered, state }, api.state.service, recoveredIndex),
    reportReadiness: (readiness) => apiServices.reportReadiness(readiness),
    register: (services) => apiServices.register(services),
    endStreams: () => apiServices.endStreams(),
    transferLeadership: () => memberCore.transferLeadership(),
    fail: fatal,
    stop: async () => {
      await memberCore.stop();
      api.stop();
      await recovered.mvcc.close();
      await recovered.wal.close();
      await files.settled();
      pacing.stop();
    },
  };
}

/** Opens the WAL and the database, and loads the in-memory state from them. */
async function recoverState(
  settings: MemberSettings,
  ports: OpeningPorts,
  options: Readonly<{ readsWholeLog: boolean }>,
): Promise<{ recovered: RecoveredMember; state: MemberState }> {
  const migration = loadMigration(ports.files, ports);
  // The store waits for `writeBarrier` before it writes, so that the state of a migration is saved first.
  const recovered = await recoverMember(settings, { ...ports, writeBarrier: migration?.saving }, options);
  try {
    return { recovered, state: stateOf(settings, { ...recovered, migration }, ports) };
  } catch (error) {
    await Promise.allSettled([recovered.mvcc.close(), recovered.wal.close()]);
    throw error;
  }
}

/**
 * Reports corruption that a request has hit. With authentication enabled, it hides the details, which may name keys.
 */
function interceptCorruptionError(
  message: FromCore,
  state: MemberState,
  ports: { onCorruption(error: Error): void },
): FromCore {
  if (message.kind !== "fail" || message.fault.code !== "mvcc/corrupt") return message;
  ports.onCorruption(new MvccError(message.fault));
  return state.auth.isEnabled
    ? { ...message, fault: { ...message.fault, reason: "its log has the details" } }
    : message;
}

function catalogWithoutFlags({ store }: MemberSettings) {
  const texts = { "quota-backend-bytes": String(store.quotaBytes ?? -1) };
  return settingsCatalog({ texts, hasBackup: false, hasTracing: false }, () => {});
}

function minLeaseTtlSeconds({ raft }: MemberSettings): number {
  return Math.ceil((raft.heartbeatMs * Math.floor((3 * raft.electionTicks) / 2)) / 1000);
}

function stateOf(
  settings: MemberSettings,
  recovered: RecoveredMember & { migration: StoredMigration | undefined },
  ports: MemberPorts,
): MemberState {
  const { mvcc, identity } = recovered;
  const minTtlSeconds = minLeaseTtlSeconds(settings);
  const [authTracer, leaseTracer] = [packageTracer(ports, "auth"), packageTracer(ports, "lease")];
  const leaseSpans = leaseTracer && new LeaseSpans(leaseTracer);
  const lessor = new Lessor(
    { minTtlSeconds, retryMs: settings.limits.requestTimeoutMs, checkpointIntervalMinSeconds },
    leaseSpans,
  );
  const auth = new AuthStore({ tokens: ports.tokens ?? new SimpleTokens({}, ports) });
  return loadState(
    { ...identity, mvcc, lessor, auth, authSpans: authTracer && new AuthSpans(authTracer), leaseSpans },
    {
      // An --initial-cluster that has changed since the bootstrap derives the IDs of members that never existed.
      knownMembers: settings.identity.cluster === identity.cluster ? settings.knownMembers : undefined,
      forceRemoved: recovered.forceRemoved,
      migration: recovered.migration,
    },
  );
}
