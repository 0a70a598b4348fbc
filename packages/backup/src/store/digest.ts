import { createHash } from "node:crypto";
import { setImmediate } from "node:timers/promises";

const stepBytes = 1_048_576;

/** Hashes in steps, between which other work runs. WebCrypto would use another thread, but copies its whole input first. */
export async function digestOf(algorithm: "md5" | "sha256", bytes: Uint8Array): Promise<Buffer> {
  const hash = createHash(algorithm);
  for (let at = 0; at < bytes.length; at += stepBytes) {
    if (at > 0) await setImmediate();
    hash.update(bytes.subarray(at, at + stepBytes));
  }
  return hash.digest();
}
