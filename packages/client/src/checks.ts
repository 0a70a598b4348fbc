// Run-time checks for callers that no compiler has checked. They fail before anything is sent.
import { checkType } from "@quorate/common";
import { invalidArgument } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";

/** Runs checks of `@quorate/common`, and reports their failure as a `ClientError`. */
export function checked<T>(code: "client/bad-option" | "client/bad-value", check: () => T): T {
  try {
    return check();
  } catch (cause) {
    throw new ClientError({ code, message: (cause as Error).message, cause });
  }
}

/**
 * Rejects null as options, and a `signal` that cannot be listened to. A polyfill of `AbortSignal` is accepted, and a
 * null signal means none.
 */
export function checkCallOptions(options: object): void {
  if (options === null) checked("client/bad-option", () => checkType(options, "options", "object"));
  const { signal } = options as { readonly signal?: Partial<AbortSignal> | null };
  if (signal === undefined || signal === null) return;
  if (typeof signal.addEventListener === "function" && typeof signal.removeEventListener === "function") return;
  checked("client/bad-option", () => invalidArgument("signal", "an AbortSignal", signal));
}

/** Lease IDs and revisions are bigints. */
export function checkedBigInt(value: bigint, name: string): bigint {
  if (typeof value !== "bigint") checked("client/bad-option", () => checkType(value, name, "bigint"));
  return value;
}
