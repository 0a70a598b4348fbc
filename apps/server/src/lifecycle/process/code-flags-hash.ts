// V8 stamps cached code with a hash of all its flags, and rejects the code under any other flags. The flags that the
// server sets at run time affect only the collector and the optimizing compilers, not the bytecode. So code is stored
// with the hash that the process had at its launch, and is stamped with the current hash when it is loaded.
import { Script } from "node:vm";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** Where the header of cached code has the hash. If V8 moved it, the code would only be rejected. */
const flagsHashOffset = 12;
/** The key of the environment data through which worker threads inherit the hash of the launch. */
const key = "quorate/code-label";

const currentFlagsHash = (): number => new Script("").createCachedData().readUInt32LE(flagsHashOffset);

/** The hash before any flag was changed. The first call must precede such a change; threads inherit its result. */
export function launchFlagsHash(): number {
  const flagsHash = (getEnvironmentData(key) as number | undefined) ?? currentFlagsHash();
  setEnvironmentData(key, flagsHash);
  return flagsHash;
}

/** Stamps freshly cached code in place, for the next process that is launched with the same flags. */
export function withLaunchFlagsHash(code: Buffer): Buffer {
  code.writeUInt32LE(launchFlagsHash(), flagsHashOffset);
  return code;
}

/** @returns the code as V8 accepts it now, or undefined if it comes from a launch with other flags. */
export function withCurrentFlagsHash(code: Uint8Array): Uint8Array | undefined {
  const stored = Buffer.from(code.buffer, code.byteOffset, code.length);
  if (stored.length < flagsHashOffset + 4 || stored.readUInt32LE(flagsHashOffset) !== launchFlagsHash())
    return undefined;
  const flagsHash = currentFlagsHash();
  if (flagsHash === launchFlagsHash()) return code;
  const copy = Buffer.from(new Uint8Array(code).buffer); // The executable's own bytes are read-only.
  copy.writeUInt32LE(flagsHash, flagsHashOffset);
  return copy;
}
