import { type FindingKind, finding } from "@quorate/core/condition";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { formatDuration } from "./explain-request.js";
import { compactionCommands, type StoreState } from "./space-advice.js";

/** A repair is mentioned for as long as it counts against the limit of repairs. */
const reportWindowMs = 7 * 24 * 3_600_000;
const checkDisk = "Check its disk and memory (see dmesg).";
const restore = "If no other member has intact data, restore a backup, as docs/backup.md describes.";

/** Reports corruption, and repairs (a member's replacement of its corrupt database) that are under way or recent. */
export function findCorruption(
  members: readonly MemberCondition[],
  store: StoreState & Readonly<{ nowMs: number }>,
): Finding[] {
  return members.flatMap(({ integrity, memberId, memberName: member }) => {
    if (integrity === undefined) return [];
    // `repairs` counts completed repairs. `repairState` describes the one under way, and is otherwise empty.
    const { corruption, walCorruption, repairState, repairs, repairReason } = integrity;
    const found = (severity: number, kind: FindingKind, sentence: string, advice: string): Finding[] => [
      finding({ severity, kind, sentence, advice, about: [memberId] }, { member, repairs }),
    ];
    if (repairState !== "") {
      const sentence = `Member ${member} is repairing its database, and neither serves nor votes: ${repairState}.`;
      const cause = corruption === "" ? "" : ` Cause: ${corruption}.`;
      return found(Severity.CRITICAL, "repairing", sentence + cause, `It returns by itself. ${restore}`);
    }
    const halted = integrity.halted ? " It votes, but applies no entries." : "";
    if (integrity.probableBug !== "" && corruption === "") {
      const sentence = `Member ${member} has probably met a bug in Quorate: ${integrity.probableBug}.${halted}`;
      const advice = `Report it with the member's log. Overwrite or delete the key, and repeat the diagnosis, because the revision changes. Then run: ${commandList(...compactionCommands(store), "scrub --cluster")}.`;
      return found(Severity.CRITICAL, "probable-bug", sentence, advice);
    }
    if (corruption !== "") {
      const repair = members.length > 1 ? `Run: ${commandList(`member repair ${memberId.toString(16)}`)}. ` : "";
      const sentence = `The database of member ${member} is corrupt: ${corruption}.${halted}`;
      return found(Severity.CRITICAL, "corrupt-database", sentence, `${repair}${restore}`);
    }
    if (walCorruption !== "") {
      const sentence = `Member ${member} may be unable to start again, because ${walCorruption}.`;
      return found(Severity.CRITICAL, "corrupt-wal", sentence, `${checkDisk} If this persists, replace the member.`);
    }
    const agoMs = store.nowMs - Number(integrity.repairTimeUs) / 1000;
    if (repairs === 0n || integrity.repairRequested || agoMs > reportWindowMs) return [];
    const sentence = `Member ${member} repaired itself ${formatDuration(Math.max(0, agoMs))} ago. Cause: ${repairReason}.`;
    return found(Severity.WARNING, "repaired", sentence, checkDisk);
  });
}
