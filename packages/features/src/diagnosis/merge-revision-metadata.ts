import { lagMaxMs } from "@quorate/core/condition";
import { isMajorityOfCopies } from "@quorate/core/contract";
import type { ChangesResponse } from "@quorate/proto";
import type { ChangeNote } from "@quorate/proto/internal";
import { endOfRunMs } from "./revision-metadata.js";

/** Members with correct clocks record times that differ by at most their apply lag plus the resolution of a second. */
export const spreadMaxUs = BigInt(lagMaxMs + 1_000) * 1000n;

/**
 * Merges the metadata that several members have recorded into one record for each revision. The time is the earliest
 * that a majority of them agrees with, so one wrong clock is outvoted. Revisions without such a time are omitted.
 */
export function mergeRevisionMetadata(responses: readonly Pick<ChangesResponse, "changes">[]): Map<bigint, ChangeNote> {
  const byRevision = Map.groupBy(
    responses.flatMap(({ changes }) => changes),
    ({ revision }) => revision,
  );
  const agreed = new Map<bigint, ChangeNote>();
  for (const [revision, records] of byRevision) {
    const timeUs = agreedTime(records.map((record) => record.timeUs));
    if (timeUs === undefined) continue;
    // Only the member that received the request knows the client's address and program.
    const { address = "", program = "" } =
      records.find((record) => record.address !== "" || record.program !== "") ?? {};
    const user = records.find((record) => record.user !== "")?.user ?? "";
    const latestTimes = records.filter((record) => record.timeUs >= timeUs).map(latestTimeOf);
    const latestTimeUs = BigInt(Math.min(...latestTimes.map(Number)));
    agreed.set(revision, { revision, timeUs, latestTimeUs, user, address, program });
  }
  return agreed;
}

/** A member of release 0.7.0 or earlier reports only when the revision's run began. */
function latestTimeOf({ timeUs, latestTimeUs }: ChangeNote): bigint {
  return latestTimeUs > 0n ? latestTimeUs : BigInt(endOfRunMs(Number(timeUs / 1000n))) * 1000n;
}

function agreedTime(times: readonly bigint[]): bigint | undefined {
  const supporters = (first: bigint) => times.filter((time) => time >= first && time - first <= spreadMaxUs).length;
  return times.toSorted((a, b) => Number(a - b)).find((time) => isMajorityOfCopies(supporters(time), times.length));
}
