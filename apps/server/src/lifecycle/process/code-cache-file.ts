// The file format of V8's code cache. It adds a checksum, because V8 verifies only the length of the source.
import { crc32c } from "@quorate/common/internal/crc32c";

/** The header holds a checksum of the source and the code, padded so that the code is aligned for V8. */
const headerBytes = 8;

/** The subdirectory for this Node version, both in a cache directory and in the bundle's directory `code`. */
export const codeFolder = `${process.version}-${process.arch}`;

const wrapperPrefix = Buffer.from("(function (exports, require, module, __filename, __dirname) {");
const wrapperSuffix = Buffer.from("\n})");

/** The script that a file of the bundle is compiled as. */
export function scriptText(source: Uint8Array): string {
  // Joining strings would leave a second copy of the text in the heap.
  const bytes = Buffer.concat([wrapperPrefix, source, wrapperSuffix]);
  const text = bytes.toString("latin1");
  freeBuffer(bytes);
  return text;
}

/**
 * Frees a large buffer immediately; nothing else may use it. A start reads megabytes, and may end without a full
 * collection.
 */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  // Short bytes may lie in Node's pool, which cannot be detached. In Node 26 it is larger than `poolSize`.
  if (buffer instanceof ArrayBuffer && length > Buffer.poolSize) buffer.transfer(0);
}

export function packCode(code: Uint8Array, source: Uint8Array): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(crc32c(code, crc32c(source)), 0);
  return Buffer.concat([header, code]);
}

/** @returns undefined if the file is damaged or belongs to another source. */
export function unpackCode(file: Buffer, source: Uint8Array): Uint8Array | undefined {
  const code = codeWithoutChecksum(file);
  return code.length > 0 && file.readUInt32LE(0) === crc32c(code, crc32c(source)) ? code : undefined;
}

export function codeWithoutChecksum(file: Uint8Array): Uint8Array {
  return file.subarray(headerBytes);
}
