// Calls the C library through the FFI package koffi. A call is *unavailable* if koffi or the function is missing, or if
// the kernel, a sandbox or the file system does not permit it. An optimization is then skipped (`ifAvailable`). A
// safety check, or a feature that the user has enabled, must use an equivalent fallback or fail. Any other error is a
// real failure.
import { createRequire } from "node:module";
import { getSystemErrorName } from "node:util";

/** Calls a function of the C library. A negative result is thrown as an error with the system's code. */
export type SystemCall = (...values: readonly unknown[]) => number;

/** The C library of this process. */
export interface SystemCalls {
  /** @param prototype the function as C declares it. */
  call(prototype: string): SystemCall;
  /** Like `call`, but runs on another thread, for calls that may block on a disk. Its errors lack the system's code. */
  callAside(prototype: string): (...values: readonly unknown[]) => Promise<void>;
  /** The address of a buffer, for use in C structs. The caller must keep the buffer alive until the call returns. */
  addressOf(bytes: Uint8Array): bigint;
}

type ForeignFunction = SystemCall & { async(...values: readonly unknown[]): void };
type Koffi = Readonly<{
  load(path: null): { func(prototype: string): ForeignFunction };
  errno(): number;
  address(bytes: Uint8Array): bigint;
}>;

class MissingCall extends Error {
  readonly code = "system/unavailable";
}

const unavailableCodes: readonly unknown[] = ["EINVAL", "ENOSYS", "ENOTSUP", "EPERM", "ESPIPE"];
/** The C library as each caller has loaded it, by `moduleUrl`. */
const loaded = new Map<string, SystemCalls>();

/** Whether an error says that a call cannot be made here, rather than that it has failed. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof MissingCall || unavailableCodes.includes((error as { code?: unknown } | undefined)?.code);
}

/** Runs calls that the program can do without. @returns undefined if one of them is unavailable. */
export function ifAvailable<Result>(calls: () => Result): Result | undefined {
  try {
    return calls();
  } catch (error) {
    if (isUnavailable(error)) return undefined;
    throw error;
  }
}

/**
 * Loads the C library, which takes about 20 ms the first time.
 * @param moduleUrl the URL of a module whose package depends on koffi. This package does not, because clients use it too.
 * @throws an error for which `isUnavailable` holds.
 */
export function loadSystemCalls(moduleUrl: string): SystemCalls {
  try {
    const system = loaded.get(moduleUrl) ?? systemCallsFrom(createRequire(moduleUrl)("koffi") as Koffi);
    loaded.set(moduleUrl, system);
    return system;
  } catch (cause) {
    const message = "the koffi package, which is needed for system calls, is not available on this platform";
    throw new MissingCall(message, { cause });
  }
}

/** The C library behind an addon that is loaded already. */
export function systemCallsFrom(koffi: Koffi): SystemCalls {
  const library = koffi.load(null);
  const functions = new Map<string, ForeignFunction>();
  const find = (prototype: string): ForeignFunction => {
    try {
      const found = functions.get(prototype) ?? library.func(prototype);
      functions.set(prototype, found);
      return found;
    } catch (cause) {
      throw new MissingCall(`the C library has no function ${nameOf(prototype)}`, { cause });
    }
  };
  return {
    call: (prototype) => {
      const run = find(prototype);
      return (...values) => {
        const result = run(...values);
        if (result >= 0) return result;
        const code = getSystemErrorName(-koffi.errno());
        throw Object.assign(new Error(`${nameOf(prototype)}: ${code}`), { code });
      };
    },
    callAside: (prototype) => {
      const run = find(prototype);
      return (...values) =>
        new Promise((resolve, reject) => {
          run.async(...values, (error: Error | null, result: number) => {
            if (error === null && result >= 0) resolve();
            else
              reject(error ?? Object.assign(new Error(`${nameOf(prototype)} has failed`), { code: "system/failed" }));
          });
        });
    },
    addressOf: (bytes) => koffi.address(bytes),
  };
}

function nameOf(prototype: string): string {
  return /(\w+)\(/.exec(prototype)?.[1] ?? prototype;
}
