// Run-time checks for callers that no compiler has checked. They fail before anything is sent.
import { checkType } from "@quorate/common";
import { ClientError } from "./client-error.js";

/** Runs checks of `@quorate/common`, and reports their failure as a `ClientError`. */
export function checked<T>(code: "client/bad-option" | "client/bad-value", check: () => T): T {
  try {
    return check();
  } catch (cause) {
    throw new ClientError({ code, message: (cause as Error).message, cause });
  }
}

/** Lease IDs and revisions are bigints. */
export function checkedBigInt(value: bigint, name: string): bigint {
  if (typeof value !== "bigint") checked("client/bad-option", () => checkType(value, name, "bigint"));
  return value;
}
