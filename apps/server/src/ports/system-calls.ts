import { createRequire } from "node:module";
import { getSystemErrorName } from "node:util";

/** Calls a function of the C library. A negative result is thrown as an error with the system's code. */
export type SystemCall = (...values: readonly unknown[]) => number;

/** The C library of this process. */
export interface SystemCalls {
  /** @param prototype the function as C declares it. */
  call(prototype: string): SystemCall;
  /** The same on another thread, for what may wait for a disk. Rejects when it fails, without the code. */
  callAside(prototype: string): (...values: readonly unknown[]) => Promise<void>;
  /** Where bytes lie, for structures that point to them. They have to be kept until the call is over. */
  addressOf(bytes: Uint8Array): bigint;
}

type Foreign = ((...values: readonly unknown[]) => number) & {
  async: (...values: readonly unknown[]) => void;
};

/**
 * Loads what Node itself does not offer, which takes some 20 ms: only when it is needed.
 * @throws when the library that calls C is not there, as on a processor that it was not built for.
 */
export function loadSystemCalls(): SystemCalls {
  const koffi = loadKoffi();
  const library = koffi.load(null);
  return {
    call: (prototype) => {
      const run = library.func(prototype) as Foreign;
      return (...values) => {
        const result = run(...values);
        if (result >= 0) return result;
        const code = getSystemErrorName(-koffi.errno());
        throw Object.assign(new Error(`${nameOf(prototype)}: ${code}`), { code });
      };
    },
    callAside: (prototype) => {
      const run = library.func(prototype) as Foreign;
      return (...values) =>
        new Promise((resolve, reject) => {
          run.async(...values, (error: Error | null, result: number) => {
            if (error === null && result >= 0) resolve();
            else reject(error ?? new Error(`${nameOf(prototype)} has failed`));
          });
        });
    },
    addressOf: (bytes) => koffi.address(bytes),
  };
}

function loadKoffi(): typeof import("koffi") {
  try {
    // As `require`, since an import would be loaded by everybody or not at once.
    return createRequire(import.meta.url)("koffi") as typeof import("koffi");
  } catch (cause) {
    throw new Error("the koffi package, which is needed for system calls, is not available on this platform", {
      cause,
    });
  }
}

function nameOf(prototype: string): string {
  return /(\w+)\(/.exec(prototype)?.[1] ?? prototype;
}
