import { closeSync, fstatSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from "node:fs";
import { messageOf } from "@quorate/common/internal";
import type { InputFile } from "../process-io.js";
import { readChunks } from "./standard-input.js";

const chunkBytes = 65_536;

/**
 * Opens a file or standard input. Anything but a regular file can be read only once, and is copied to a temporary file.
 * @throws Error as node:fs does.
 */
export async function openInput(path: string | undefined): Promise<InputFile> {
  if (path === undefined) return inputFile(await temporaryCopy(readChunks()));
  const file = openSync(path, "r");
  if (fstatSync(file).isFile()) return inputFile(file);
  try {
    return inputFile(await temporaryCopy(chunksOf(file, null)));
  } finally {
    closeSync(file);
  }
}

function inputFile(file: number): InputFile {
  const opened = fstatSync(file);
  const checkUnchanged = (): void => {
    const { size, mtimeMs } = fstatSync(file);
    if (size !== opened.size || mtimeMs !== opened.mtimeMs) throw new Error("it has been changed meanwhile");
  };
  return {
    *chunks() {
      for (const chunk of chunksOf(file, 0)) {
        checkUnchanged();
        yield chunk;
      }
      checkUnchanged();
    },
    close: () => closeSync(file),
  };
}

/** @param start null for an input that has no positions. */
function* chunksOf(file: number, start: number | null): Generator<Uint8Array, void> {
  const chunk = Buffer.allocUnsafe(chunkBytes);
  for (let position = start; ;) {
    const length = readSync(file, chunk, 0, chunkBytes, position);
    if (length === 0) return;
    if (position !== null) position += length;
    yield chunk.subarray(0, length);
  }
}

/** The copy may hold secrets. It has no name, so it disappears however this process ends. */
async function temporaryCopy(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<number> {
  const parent = process.getBuiltinModule("node:os").tmpdir();
  const copying = <T>(work: () => T): T => {
    try {
      return work();
    } catch (cause) {
      throw new Error(`it cannot be copied to ${parent} (${messageOf(cause)}); name a file, or set TMPDIR`, { cause });
    }
  };
  const file = copying(() => {
    const directory = mkdtempSync(`${parent}/quoratectl-`);
    try {
      return openSync(`${directory}/input`, "wx+", 0o600);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
  try {
    for await (const chunk of chunks) copying(() => writeFileSync(file, chunk));
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}
