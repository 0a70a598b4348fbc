import { quoteGoBytes } from "@quorate/common/internal";
import { MvccError, type MvccFault } from "../../mvcc-error.js";
import { latin1FromBytes } from "../../record/key-range.js";

export type CorruptionFault = Extract<MvccFault, { code: "mvcc/corrupt" }>;

/** An error message quotes at most this many bytes of a key. */
const namedBytesMax = 512;

export const rowChecksumMismatch = "a row of the history does not match its checksum";

/** The error for data that fails verification. @param key the affected key, if it is known. */
export function corruption(path: string, what: string, key?: Uint8Array): MvccError {
  return new MvccError(corruptionDetail(path, what, key));
}

/** The error for tables that contradict each other. */
export function inconsistency(path: string, what: string, key?: Uint8Array): MvccError {
  return new MvccError({ ...corruptionDetail(path, what, key), kind: "inconsistent" });
}

/** The error for a record that matches its checksum but does not decompress to the original. */
export function undecodable(path: string, key: Uint8Array): MvccError {
  const what = "a record matches its checksum but cannot be decoded, which is probably a bug";
  return new MvccError({ ...corruptionDetail(path, what, key), kind: "undecodable" });
}

/** The details of a corruption error from this thread or another, or undefined for any other error. */
export function corruptionOf(error: unknown): CorruptionFault | undefined {
  const fault = (error as { fault?: MvccFault } | undefined)?.fault;
  return fault?.code === "mvcc/corrupt" ? fault : undefined;
}

/** True for a record whose stored bytes match their checksum but do not decode. Another copy would fail alike. */
export function isProbableBug(error: unknown): boolean {
  return corruptionOf(error)?.kind === "undecodable";
}

/** True when tables contradict each other, so that a read can be wrong although it passes its checksums. */
export function isInconsistent(error: unknown): boolean {
  return corruptionOf(error)?.kind === "inconsistent";
}

function corruptionDetail(path: string, what: string, key: Uint8Array | undefined): CorruptionFault {
  if (key === undefined || key.length === 0) return { code: "mvcc/corrupt", path, reason: what };
  const named = key.subarray(0, namedBytesMax);
  return { code: "mvcc/corrupt", path, reason: `${what} (key ${quoteGoBytes(named)})`, keys: [latin1FromBytes(named)] };
}
