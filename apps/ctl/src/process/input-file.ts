import { closeSync, openSync, readSync } from "node:fs";

/**
 * Certificates, keys and CA bundles are far smaller. A larger input is the wrong file, or a device such as /dev/zero.
 */
const bytesMax = 16 * 1024 * 1024;
const chunkBytes = 65_536;

/** Reads a small file or a pipe to its end. @throws Error as node:fs does, and if the input exceeds `bytesMax`. */
export function readSmallFile(path: string): Uint8Array {
  const file = openSync(path, "r");
  try {
    const chunks: Buffer[] = [];
    for (let size = 0; size <= bytesMax;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const length = readSync(file, chunk);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, length));
      size += length;
    }
  } finally {
    closeSync(file);
  }
  throw new Error(`it has more than ${bytesMax / 1024 / 1024} MiB, which no certificate or key has`);
}
