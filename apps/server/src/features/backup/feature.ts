import type { MemberId } from "@quorate/common";
import { BackupResponse } from "@quorate/proto";
import type { Feature } from "../../core/contract/feature.js";
import { responding, routesOf, type Told } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { PeerQuestion } from "../../core/peers/peer-questions.js";
import type { BackupSource, MemberBackup } from "./backup-port.js";
import { backupRpcs } from "./rpcs.js";

type Kernel = KernelView<
  "state" | "log" | "requests" | "headers" | "leadership" | "witness" | "conditions" | "questions" | "others" | "copies"
>;

/** Without `create`, the member has no `--backup-url`, and only reports on the backup of the others. */
export type BackupParts = Pick<BackupSource, "departures"> &
  Readonly<{ create: ((source: BackupSource) => MemberBackup) | undefined }>;

/** Connects continuous backup to the kernel and to the other members. The uploader's code is loaded by the daemon. */
export function openBackupFeature(
  kernel: Kernel,
  { create, departures }: BackupParts,
): Feature<keyof typeof backupRpcs> & Readonly<{ backup: MemberBackup | undefined }> {
  const { state, log, leadership, witness, conditions, questions, others } = kernel;
  const ask = async (member: MemberId, question: Uint8Array): Promise<Uint8Array | undefined> => {
    const [found] = await others.ask(
      PeerQuestion.backup,
      question,
      { decode: (bytes) => bytes },
      { members: [member] },
    );
    return found?.answer;
  };
  const backup = create?.({
    state,
    log,
    copies: kernel.copies,
    departures,
    leadership,
    catchUp: () => witness.catchUp(),
    ask,
    tracer: kernel.ports.tracer,
    damaged: kernel.ports.damaged,
  });
  if (backup !== undefined) {
    questions.register(PeerQuestion.backup, async (question) => backup.answer(question));
    conditions.include(() => ({ backup: backup.condition() }));
  }
  const status = async (): Promise<Told<BackupResponse>> => {
    const members = [...(await conditions.all())];
    if (members.every((member) => member.backup === undefined)) return { fault: { code: "server/no-backup" } };
    return { answer: BackupResponse.create({ members }) };
  };
  const now = async (): Promise<Told<BackupResponse>> => {
    if (backup === undefined) return { fault: { code: "server/no-backup" } };
    return (await backup.requestBase()) ? status() : { fault: { code: "server/no-uploader" } };
  };
  return {
    backup,
    routes: routesOf(backupRpcs, {
      status: responding(kernel, BackupResponse, status),
      now: responding(kernel, BackupResponse, now),
    }),
    start: () => backup?.start(),
    applied: () => backup?.applied(),
    prepareStop: () => backup?.prepareStop(),
    drain: async () => backup?.stop(),
  };
}
