import type { MemberId } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import { type Feature, routesOf, type RpcResult, unaryHandler } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { BackupResponse } from "@quorate/proto";
import type { BackupSource, MemberBackup } from "./backup-port.js";
import { backupRpcs } from "./rpcs.js";

type Core = CoreView<
  | "state"
  | "live"
  | "log"
  | "requests"
  | "headers"
  | "leadership"
  | "applyMonitor"
  | "memberConditions"
  | "peerRequests"
  | "otherMembers"
  | "storeInternals"
>;

/** Without `create`, the member has no `--backup-url`, and only reports on the backup of the others. */
export type BackupDependencies = Pick<BackupSource, "departures"> &
  Readonly<{ create: ((source: BackupSource) => MemberBackup) | undefined }>;

/**
 * Connects continuous backup to the core and to the other members. The daemon loads the backup's implementation and
 * passes it as `create`. `departures` records the entries that were applied as by an older etcd release.
 */
export function openBackupFeature(
  core: Core,
  { create, departures }: BackupDependencies,
): Feature<keyof typeof backupRpcs> & Readonly<{ backup: MemberBackup | undefined }> {
  const { state, log, leadership, applyMonitor, memberConditions, peerRequests, otherMembers } = core;
  const sendPeerRequest = async (member: MemberId, request: Uint8Array): Promise<Uint8Array | undefined> => {
    const [found] = await otherMembers.requestAll(
      PeerRequestKind.backup,
      request,
      { decode: (bytes) => bytes },
      { members: [member] },
    );
    return found?.response;
  };
  const backup = create?.({
    state,
    live: core.live,
    log,
    copies: core.storeInternals,
    departures,
    leadership,
    catchUp: () => applyMonitor.catchUp(),
    sendPeerRequest,
    tracer: core.ports.tracer,
    onCorruption: core.ports.onCorruption,
  });
  if (backup !== undefined) {
    peerRequests.register(PeerRequestKind.backup, async (request) => backup.handlePeerRequest(request));
    memberConditions.include(() => ({ backup: backup.condition() }));
  }
  const status = async (): Promise<RpcResult<BackupResponse>> => {
    const members = [...(await memberConditions.all())];
    if (members.every((member) => member.backup === undefined)) return { fault: { code: "server/no-backup" } };
    return { response: BackupResponse.create({ members }) };
  };
  const backUpNow = async (): Promise<RpcResult<BackupResponse>> => {
    if (backup === undefined) return { fault: { code: "server/no-backup" } };
    return (await backup.requestBase()) ? status() : { fault: { code: "server/no-uploader" } };
  };
  return {
    backup,
    routes: routesOf(backupRpcs, {
      status: unaryHandler(core, BackupResponse, status),
      now: (call) => {
        core.requests.waits?.begin(call.serial, "core.wait-backup");
        unaryHandler(core, BackupResponse, backUpNow)(call);
      },
    }),
    start: () => backup?.start(),
    applied: () => backup?.applied(),
    prepareStop: () => backup?.prepareStop(),
    drain: async () => backup?.stop(),
  };
}
