import type { X509Certificate } from "node:crypto";
import type { Clock } from "@quorate/client";
import type { Endpoint, Transport } from "@quorate/client/internal";
import type { TlsSettings, TransportOptions } from "./connection/transport-options.js";

/** An output stream. Writes are synchronous, so standard output and standard error keep their relative order. */
export interface OutputStream {
  /** Writes text as UTF-8, and bytes unchanged. @throws ClosedPipe if the reader has closed the pipe. */
  write(chunk: string | Uint8Array): void;
  /** True for a terminal. False or absent for a pipe or a file. */
  readonly isTerminal?: boolean;
  /** The height of the terminal, if it is known. */
  readonly rows?: number | undefined;
  /** The width of the terminal, if it is known. */
  readonly columns?: number | undefined;
}

/** Standard input. It is read once. */
export interface InputStream {
  readonly isTerminal: boolean;
  /** Reads the input to its end. */
  all(): Promise<Uint8Array>;
  /**
   * Yields each line with its line break. The last line may have none.
   * @param options with `isUnbuffered`, nothing after a line is consumed, so another reader can continue there.
   */
  lines(options?: { readonly isUnbuffered: boolean }): AsyncIterable<string>;
}

/** A file that is open for synchronous writes. Its methods throw as node:fs does. */
export interface OutputFile {
  write(bytes: Uint8Array): void;
  /** Makes the written data durable (fsync). */
  sync(): void;
  close(): void;
}

/** An input of any size that can be read more than once. */
export interface InputFile {
  /** Reads from the start. A chunk is valid until the next one. @throws Error as node:fs does, or if the file has changed. */
  chunks(): Iterable<Uint8Array>;
  close(): void;
}

/** How a child process ended. */
export type ChildEnd =
  | { readonly kind: "exited"; readonly code: number }
  | { readonly kind: "signalled"; readonly signal: string }
  /** The process could not be started. */
  | { readonly kind: "failed"; readonly message: string };

/** How a program is run. */
export type ProgramOptions = {
  readonly env: Readonly<Record<string, string>>;
  readonly stdin: "inherit" | "none";
};

/** The signals with which users, terminals and supervisors end a program. */
export type EndingSignal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGQUIT";

/** A command, with every process that it starts. The command gets the signals that are sent to this process. */
export interface Job {
  readonly commandEnded: Promise<ChildEnd>;
  /** Resolves with the command's exit status once all other processes of the job have ended too. */
  readonly ended: Promise<ChildEnd>;
  /**
   * Calls `run` after each signal that asks for an end, such as SIGINT.
   * @param run gets a function that sends SIGTERM to the job's processes, except those that have just got one.
   */
  onInterrupt(run: (terminateRest: () => void) => void): void;
  signalAll(signal: "SIGTERM" | "SIGKILL"): void;
}

/** The interface through which commands do all their I/O. `realProcessIo` implements it, and tests inject a fake. */
export interface ProcessIo {
  /** The name this program was called by: "quoratectl" or "etcdctl". */
  readonly programName: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: InputStream;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly clock: Clock;
  /** The wall-clock time, for display. */
  now(): Date;
  /** The memory that is still available if this process shares a container with a member. */
  availableMemoryBytes?(): number;
  /** Adapts the runtime to the next phase of a command that reads a backup archive. */
  tuneForArchive?(phase: "listing" | "replaying"): void;
  /** Adapts the runtime to a command that streams any number of keys. Call it before connecting. */
  tuneForStreaming?(): void;
  /** @throws Error as node:fs does. */
  readFile(path: string): Uint8Array;
  /** Opens a file, a pipe or, without a path, standard input. @throws Error as node:fs does. */
  openInput(path: string | undefined): Promise<InputFile>;
  /** Creates a file that only its owner can read, replacing any existing one. @throws Error as node:fs does. */
  createFile(path: string): OutputFile;
  /** The file may replace another one. The new name is on disk when this returns. @throws Error as node:fs does. */
  renameFile(from: string, to: string): void;
  /** Whether the path is absent or a regular file. A device, a pipe or a directory must not be replaced. */
  mayReplace(path: string): boolean;
  /** Succeeds also if the file does not exist. */
  removeFile(path: string): void;
  /** The targets of the SRV records of a name, best first. @throws Error as node:dns does. */
  resolveService(name: string): Promise<readonly { readonly host: string; readonly port: number }[]>;
  openTransport(endpoint: Endpoint, options: TransportOptions): Transport;
  /** Sends an HTTP GET to a member, for a path such as /metrics. Returns `undefined` on any failure or timeout. */
  httpGetFromMember(
    endpoint: string,
    tls: TlsSettings | undefined,
    path: string,
    timeoutMs?: number,
  ): Promise<HttpResponse | undefined>;
  /** The certificates that the server at a URL presents. They are not verified. @throws Error if the handshake fails. */
  fetchCertificates(url: string, tls: TlsSettings | undefined, timeoutMs: number): Promise<readonly X509Certificate[]>;
  /** Sends bytes on a new connection. @returns the first bytes of the response. Both are in ISO 8859-1. */
  exchangeBytes?(
    url: string,
    tls: TlsSettings | undefined,
    request: Readonly<{ protocol: "h2" | "http/1.1"; text: string; timeoutMs: number }>,
  ): Promise<string>;
  /** Runs a program with this program's output streams and, if wanted, its input; `env` is added to the environment. */
  runProgram(argv: readonly string[], options: ProgramOptions): Promise<ChildEnd>;
  /** As `runProgram`, but the program inherits from our caller, and the processes that it starts are tracked. */
  startJob(argv: readonly string[], options: ProgramOptions): Promise<Job>;
  /** Runs a `quorateutl` command line. @returns its exit code, or undefined if `quorateutl` is not installed. */
  runOffline?(argv: readonly string[]): Promise<number | undefined>;
  /**
   * Installs `run` as the handler of the signals, by default SIGINT and SIGTERM, which otherwise end the program.
   * @returns a function that removes the handler.
   */
  onInterrupt(run: (signal?: EndingSignal) => void, signals?: readonly EndingSignal[]): () => void;
  /** Prints a prompt and reads one line of standard input. On a terminal, a secret is not echoed. */
  prompt(promptText: string, options: { readonly isSecret: boolean }): Promise<string>;
}

/** Thrown by a write to a pipe whose reader has closed it (EPIPE). */
export class ClosedPipe extends Error {
  override readonly name = "ClosedPipe";
}

/** A response with status 200. The names of the headers are in lower case. */
export type HttpResponse = Readonly<{ body: string; headers: Readonly<Record<string, string | string[] | undefined>> }>;
