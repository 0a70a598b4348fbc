import type { MemberId } from "@quorate/common";
import type { BackupSource, MemberBackup } from "../contract/backup-port.js";
import type { CorePorts } from "../contract/core-options.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import type { ChangeWitness } from "./change-witness.js";

type BackupParts = Pick<BackupSource, "state" | "log" | "departures" | "leadership"> &
  Readonly<{ witness: ChangeWitness; others: OtherMembers; questions: PeerQuestions }>;

/** Connects continuous backup, if the member has it, to the core and to the other members. */
export function attachBackup(parts: BackupParts, ports: Pick<CorePorts, "backup">): MemberBackup | undefined {
  const { state, log, departures, leadership, witness, others, questions } = parts;
  const ask = async (member: MemberId, question: Uint8Array): Promise<Uint8Array | undefined> => {
    const answers = await others.ask(
      PeerQuestion.backup,
      question,
      { decode: (bytes) => bytes },
      { members: [member] },
    );
    return answers[0]?.answer;
  };
  const backup = ports.backup?.({ state, log, departures, leadership, catchUp: () => witness.catchUp(), ask });
  if (backup !== undefined) questions.register(PeerQuestion.backup, async (question) => backup.answer(question));
  return backup;
}
