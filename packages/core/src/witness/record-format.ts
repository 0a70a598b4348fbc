// The stored form of a witness record, which names the members that have every committed entry and so may continue
// alone (see `claims.ts`). It is one line of JSON, so that operators can read it.
import type { ClusterId, MemberId } from "@quorate/common";
import type { WitnessRecord } from "./claims.js";

export type StoredRecord = WitnessRecord & Readonly<{ timeMs: number }>;
/** The member that creates a record, and its cluster. */
export type Writer = Readonly<{ cluster: ClusterId; member: MemberId }>;

/** Each witness that is added to a cluster gets its own ID and folder, so clusters can share a prefix. */
export function recordName(witness: string, number: number): string {
  return `${witness}/${String(number).padStart(12, "0")}.json`;
}

export function encodeRecord(record: StoredRecord, { cluster, member }: Writer): Uint8Array {
  const { witness, number, term, position, members, timeMs } = record;
  const ids = { cluster: cluster.toString(16), writer: member.toString(16) };
  const fields = { witness, number, term, position, members: members.map((id) => id.toString(16)) };
  return Buffer.from(`${JSON.stringify({ ...ids, ...fields, time: new Date(timeMs).toISOString() })}\n`);
}

/** Undefined unless these bytes are the expected record of this cluster. */
export function decodeRecord(
  bytes: Uint8Array,
  { cluster, witness, number }: Readonly<{ cluster: ClusterId; witness: string; number: number }>,
): StoredRecord | undefined {
  try {
    const read = JSON.parse(Buffer.from(bytes).toString()) as Omit<WitnessRecord, "members"> &
      Readonly<{ cluster: string; members: readonly string[]; time: string }>;
    const { term, position } = read;
    const timeMs = Date.parse(read.time);
    const isExpected = read.cluster === cluster.toString(16) && read.witness === witness && read.number === number;
    if (!isExpected || ![term, position.term, position.index, timeMs].every(Number.isSafeInteger)) return undefined;
    return {
      witness,
      number,
      term,
      position,
      members: read.members.map((id) => BigInt(`0x${id}`) as MemberId),
      timeMs,
    };
  } catch {
    return undefined;
  }
}
