import { quoteGoBytes } from "@quorate/common";
import { MvccError } from "../mvcc-error.js";
import { latin1FromBytes } from "../record/key-range.js";

/** A key is named up to this length. */
const namedBytesMax = 512;

export const unsoundRow = "a row of the history does not match its checksum";

/** The error for data that fails verification. @param key the affected key, if it is known. */
export function corruption(path: string, what: string, key?: Uint8Array): MvccError {
  if (key === undefined || key.length === 0) return new MvccError({ code: "mvcc/corrupt", path, reason: what });
  const named = key.subarray(0, namedBytesMax);
  const reason = `${what} (key ${quoteGoBytes(named)})`;
  return new MvccError({ code: "mvcc/corrupt", path, reason, keys: [latin1FromBytes(named)] });
}
