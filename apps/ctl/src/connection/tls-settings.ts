import { readTlsFiles } from "@quorate/common";
import { type TlsFile, TlsFileError } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { GlobalValues } from "../cli/global-flags.js";
import { logLine } from "../output/log-line.js";
import type { ProcessIo } from "../process-io.js";
import type { TlsSettings } from "./transport-options.js";

/**
 * Reads the files that the TLS flags name.
 * @returns undefined if no flag enables TLS. Only https endpoints use TLS in that case.
 * @throws CommandFailure, exit code 128, for files that cannot be read or used.
 */
export function readTlsSettings(
  globals: GlobalValues,
  isGiven: (flag: string) => boolean,
  io: ProcessIo,
): TlsSettings | undefined {
  const { cert, key, cacert } = globals;
  for (const [flag, value] of Object.entries({ cert, key, cacert })) {
    if (value === "" && isGiven(flag)) throw badArgument(`empty string is passed to --${flag} option`);
  }
  const skipVerify = globals["insecure-skip-tls-verify"];
  if (cert === "" && key === "" && cacert === "" && !skipVerify && globals["insecure-transport"]) return undefined;
  if ((cert === "") !== (key === "")) {
    throw badArgument(`KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`);
  }
  return {
    ...(cert === "" ? {} : readKeyPair(cert, key, io)),
    ...(cacert === "" ? {} : { ca: readCaBundle(cacert, io) }),
    ...(skipVerify ? { insecureSkipVerify: true } : {}),
  };
}

function readKeyPair(cert: string, key: string, io: ProcessIo): { cert: Uint8Array; key: Uint8Array } {
  const files = { certificate: readFile(cert, io), key: readFile(key, io) };
  try {
    const material = readTlsFiles(files);
    return { cert: Buffer.from(material.cert ?? ""), key: Buffer.from(material.key ?? "") };
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw new CommandFailure(ExitCode.BadArguments, error.message, { cause: error });
  }
}

function readCaBundle(path: string, io: ProcessIo): Uint8Array {
  const authorities = readFile(path, io);
  try {
    return Buffer.from(readTlsFiles({ authorities }).ca ?? "");
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    if (!containsPemBlock(authorities.bytes))
      throw new CommandFailure(ExitCode.BadArguments, error.message, { cause: error });
    // etcdctl parses every PEM block, even a key, as a certificate. Its message is kept, and the reason is logged.
    const fields = { file: path, error: error.fault.reason };
    const entry = { level: "warn", logger: "etcd-client", message: "cannot use the CA bundle", fields } as const;
    io.stderr.write(logLine(io, entry));
    throw new CommandFailure(ExitCode.BadArguments, "x509: malformed tbs certificate", { cause: error });
  }
}

function containsPemBlock(bytes: Uint8Array): boolean {
  return new TextDecoder().decode(bytes).includes("-----BEGIN ");
}

function readFile(path: string, io: ProcessIo): TlsFile {
  try {
    return { name: path, bytes: io.readFile(path) };
  } catch (error) {
    throw new CommandFailure(ExitCode.BadArguments, `open ${path}: ${systemErrorText(error)}`, { cause: error });
  }
}

const systemErrorTexts: Readonly<Record<string, string>> = {
  ENOENT: "no such file or directory",
  EACCES: "permission denied",
  EISDIR: "is a directory",
  ENOTDIR: "not a directory",
  ENAMETOOLONG: "file name too long",
  ELOOP: "too many levels of symbolic links",
  ENOSPC: "no space left on device",
  EROFS: "read-only file system",
};

/** Formats a system error as Go does. */
export function systemErrorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = "code" in error ? String(error.code) : "";
  return systemErrorTexts[code] ?? error.message;
}

function badArgument(message: string): CommandFailure {
  return new CommandFailure(ExitCode.BadArguments, message);
}
