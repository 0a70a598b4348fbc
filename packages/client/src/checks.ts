// Run-time checks for callers that no compiler has checked. They fail before anything is sent.
import { checkType } from "@quorate/common";
import { checkOneOf, checkOptionNames, invalidArgument } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";
import { callNames, type OptionNames } from "./option-names.js";

/** Runs checks of `@quorate/common`, and reports their failure as a `ClientError`. */
export function checked<T>(code: "client/bad-option" | "client/bad-value", check: () => T): T {
  try {
    return check();
  } catch (cause) {
    throw new ClientError({ code, message: (cause as Error).message, cause });
  }
}

/** Rejects an option that is not listed, because a misspelt one would be ignored, and one of the wrong type. */
export function checkNames(options: object, names: OptionNames, moreNames: OptionNames = {}): void {
  checked("client/bad-option", () => {
    checkType(options, "options", "object");
    for (const [name, value] of Object.entries(options)) {
      const type = Object.hasOwn(names, name) ? names[name] : Object.hasOwn(moreNames, name) && moreNames[name];
      if (!type) checkOptionNames(options, Object.keys({ ...moreNames, ...names }));
      else if (type !== "any" && value !== undefined && value !== null) checkType(value, name, type);
    }
  });
}

/**
 * Checks the options of a method that takes those of every call, and `ownNames`. A polyfill of `AbortSignal` is
 * accepted, and a null signal means none.
 */
export function checkCallOptions(options: object, ownNames?: OptionNames): void {
  checkNames(options, callNames, ownNames);
  const { signal, retryWrites } = options as { readonly signal?: Partial<AbortSignal> | null; retryWrites?: unknown };
  if (retryWrites !== undefined) checkRetryWrites(retryWrites);
  if (signal === undefined || signal === null) return;
  if (typeof signal.addEventListener === "function" && typeof signal.removeEventListener === "function") return;
  checked("client/bad-option", () => invalidArgument("signal", "an AbortSignal", signal));
}

export function checkRetryWrites(retryWrites: unknown): void {
  checked("client/bad-option", () => checkOneOf(retryWrites, "retryWrites", ["unsent", "always", "never"]));
}

/** Lease IDs and revisions are bigints. */
export function checkedBigInt(value: bigint, name: string): bigint {
  if (typeof value !== "bigint") checked("client/bad-option", () => checkType(value, name, "bigint"));
  return value;
}
