import type { ChangeNote, ChangesResponse } from "@quorate/proto";
import { lagMaxMs } from "../../core/condition/change-witness.js";
import { isMajorityOfCopies } from "../../core/contract/quorum.js";

/** Members with correct clocks differ by their lag, and by the second that a run of changes lasts. */
const spreadMaxUs = BigInt(lagMaxMs + 1_000) * 1000n;

/**
 * One note for each revision, from the notes of several members. The time is the earliest one that
 * most of them agree with, so one wrong clock is outvoted. Without such a time there is no note.
 */
export function agreedNotes(answers: readonly Pick<ChangesResponse, "changes">[]): Map<bigint, ChangeNote> {
  const byRevision = Map.groupBy(
    answers.flatMap(({ changes }) => changes),
    ({ revision }) => revision,
  );
  const agreed = new Map<bigint, ChangeNote>();
  for (const [revision, notes] of byRevision) {
    const timeUs = agreedTime(notes.map((note) => note.timeUs));
    if (timeUs === undefined) continue;
    // Only the member that the client asked knows the client.
    const { address = "", program = "" } = notes.find((note) => note.address !== "" || note.program !== "") ?? {};
    const user = notes.find((note) => note.user !== "")?.user ?? "";
    agreed.set(revision, { revision, timeUs, user, address, program });
  }
  return agreed;
}

function agreedTime(times: readonly bigint[]): bigint | undefined {
  const supporters = (first: bigint) => times.filter((time) => time >= first && time - first <= spreadMaxUs).length;
  return times.toSorted((a, b) => Number(a - b)).find((time) => isMajorityOfCopies(supporters(time), times.length));
}
