import { createRequire } from "node:module";
import { loadSystemCalls } from "@quorate/common/internal";

/** The parameters of each function, in types that both koffi and Bun's FFI know. All results are read as `int`. */
const functions = {
  fcntl: ["int", "int", "int64_t"],
  getrlimit: ["int", "ptr"],
  posix_spawnattr_init: ["ptr"],
  posix_spawnattr_setflags: ["ptr", "int"],
  posix_spawnattr_setsigdefault: ["ptr", "ptr"],
  posix_spawnattr_setsigmask: ["ptr", "ptr"],
  posix_spawnp: ["ptr", "ptr", "ptr", "ptr", "ptr", "ptr"],
  prctl: ["int", "int64_t", "int64_t", "int64_t", "int64_t"],
  setrlimit: ["int", "ptr"],
  setsid: [],
  signal: ["int", "int64_t"],
  sigprocmask: ["int", "ptr", "ptr"],
  waitid: ["int", "int", "ptr", "int"],
  waitpid: ["int", "ptr", "int"],
} as const;

type Call = (...values: readonly (number | Uint8Array | null)[]) => number;

/** The functions of Linux's C library that a job needs. As in C, a failure is a negative result. */
export type CLibrary = Readonly<Record<keyof typeof functions, Call> & { addressOf(bytes: Uint8Array): bigint }>;

/** @returns undefined if this is not Linux, or if koffi is missing. */
export function loadCLibrary(): CLibrary | undefined {
  try {
    if (process.platform !== "linux") return undefined;
    // The single-file build has no koffi, but its runtime has an FFI.
    return process.versions.bun === undefined ? loadWithKoffi() : loadWithBun();
  } catch {
    return undefined;
  }
}

/** A `sigset_t` with the signals of a mask, whose lowest bit is signal 1. */
export function signalSet(mask: bigint): Uint8Array {
  const set = Buffer.alloc(128);
  set.writeBigUInt64LE(BigInt.asUintN(64, mask));
  return set;
}

export const signalBit = (signal: number): bigint => 1n << BigInt(signal - 1);

function loadWithBun(): CLibrary {
  const { dlopen, ptr } = createRequire(import.meta.url)("bun:ffi");
  const declared = Object.entries(functions).map(([name, args]) => [name, { args, returns: "int" }]);
  const { symbols } = dlopen("libc.so.6", Object.fromEntries(declared));
  return { ...symbols, addressOf: (bytes) => BigInt(ptr(bytes)) };
}

function loadWithKoffi(): CLibrary {
  const { call, addressOf } = loadSystemCalls(import.meta.url);
  const calls = Object.entries(functions).map(([name, types]): [string, Call] => {
    const run = call(`int ${name}(${types.join(", ").replaceAll("ptr", "void *")})`);
    return [
      name,
      (...values) => {
        try {
          return run(...values);
        } catch (error) {
          if (error instanceof TypeError) throw error; // The arguments do not fit the declaration.
          return -1;
        }
      },
    ];
  });
  return { ...(Object.fromEntries(calls) as Record<keyof typeof functions, Call>), addressOf };
}
