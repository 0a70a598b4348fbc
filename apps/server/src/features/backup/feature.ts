import type { MemberId } from "@quorate/common";
import { BackupResponse } from "@quorate/proto";
import type { Feature } from "../../core/contract/feature.js";
import { unaryHandler, routesOf, type RpcResult } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { PeerRequestKind } from "../../core/peers/peer-requests.js";
import type { BackupSource, MemberBackup } from "./backup-port.js";
import { backupRpcs } from "./rpcs.js";

type Kernel = KernelView<
  | "state"
  | "log"
  | "requests"
  | "headers"
  | "leadership"
  | "witness"
  | "memberConditions"
  | "peerRequests"
  | "otherMembers"
  | "storeInternals"
>;

/** Without `create`, the member has no `--backup-url`, and only reports on the backup of the others. */
export type BackupParts = Pick<BackupSource, "departures"> &
  Readonly<{ create: ((source: BackupSource) => MemberBackup) | undefined }>;

/** Connects continuous backup to the kernel and to the other members. The uploader's code is loaded by the daemon. */
export function openBackupFeature(
  kernel: Kernel,
  { create, departures }: BackupParts,
): Feature<keyof typeof backupRpcs> & Readonly<{ backup: MemberBackup | undefined }> {
  const {
    state,
    log,
    leadership,
    witness,
    memberConditions: conditions,
    peerRequests: questions,
    otherMembers: others,
  } = kernel;
  const ask = async (member: MemberId, question: Uint8Array): Promise<Uint8Array | undefined> => {
    const [found] = await others.requestAll(
      PeerRequestKind.backup,
      question,
      { decode: (bytes) => bytes },
      { members: [member] },
    );
    return found?.response;
  };
  const backup = create?.({
    state,
    log,
    copies: kernel.storeInternals,
    departures,
    leadership,
    catchUp: () => witness.catchUp(),
    ask,
    tracer: kernel.ports.tracer,
    damaged: kernel.ports.onCorruption,
  });
  if (backup !== undefined) {
    questions.register(PeerRequestKind.backup, async (question) => backup.answer(question));
    conditions.include(() => ({ backup: backup.condition() }));
  }
  const status = async (): Promise<RpcResult<BackupResponse>> => {
    const members = [...(await conditions.all())];
    if (members.every((member) => member.backup === undefined)) return { errorDetail: { code: "server/no-backup" } };
    return { response: BackupResponse.create({ members }) };
  };
  const now = async (): Promise<RpcResult<BackupResponse>> => {
    if (backup === undefined) return { errorDetail: { code: "server/no-backup" } };
    return (await backup.requestBase()) ? status() : { errorDetail: { code: "server/no-uploader" } };
  };
  return {
    backup,
    routes: routesOf(backupRpcs, {
      status: unaryHandler(kernel, BackupResponse, status),
      now: unaryHandler(kernel, BackupResponse, now),
    }),
    start: () => backup?.start(),
    applied: () => backup?.applied(),
    prepareStop: () => backup?.prepareStop(),
    drain: async () => backup?.stop(),
  };
}
