import type { TlsFiles } from "@quorate/common";
import type { TlsFile } from "@quorate/common/internal";
import { readRevokedSerials } from "../certificates/revocation-list.js";
import { fileError, type ReadFile } from "./config-file.js";

/** The files of one end of TLS connections, by their paths. */
export type TlsPaths = Readonly<{
  certFile: string;
  keyFile: string;
  trustedCaFile?: string | undefined;
}>;

/**
 * Reads the files without parsing them, which `readTlsFiles` does. An empty path means no file.
 * @throws an error that names the file and what the system says.
 */
export function loadTlsFiles({ certFile, keyFile, trustedCaFile = "" }: TlsPaths, readFile: ReadFile): TlsFiles {
  const load = (name: string): TlsFile | undefined =>
    name === "" ? undefined : { name, bytes: loadFile(name, readFile) };
  return { certificate: load(certFile), key: load(keyFile), authorities: load(trustedCaFile) };
}

/** Reads a revocation list. @throws an error that names the file and what is wrong with it. */
export function loadRevocations(path: string, readFile: ReadFile): ReadonlySet<string> {
  const bytes = loadFile(path, readFile);
  try {
    return readRevokedSerials(bytes);
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`, { cause: error });
  }
}

function loadFile(path: string, readFile: ReadFile): Uint8Array {
  try {
    return readFile(path);
  } catch (error) {
    throw new Error(fileError(path, error), { cause: error });
  }
}
