import type { X509Certificate } from "node:crypto";
import type { Clock, Endpoint, Transport } from "@quorate/client";
import type { TlsSettings, TransportOptions } from "./connection/transport-options.js";

/** A stream of output. Writes are finished when they return, so what is printed keeps its order over both streams. */
export interface OutputStream {
  /** Text is written as UTF-8, bytes as they are. @throws ClosedPipe when nobody reads any more. */
  write(chunk: string | Uint8Array): void;
  /** Whether people see it as it comes. Absent: it is a pipe or a file. */
  readonly isTerminal?: boolean;
  /** The height of the terminal, if it is known. */
  readonly rows?: number | undefined;
  /** Its width. */
  readonly columns?: number | undefined;
}

/** Standard input. It is read once. */
export interface InputStream {
  readonly isTerminal: boolean;
  /** Everything up to the end. */
  all(): Promise<Uint8Array>;
  /**
   * Line by line, each with its line end; the last one has none if the input ends without.
   * @param options `isUnbuffered`: nothing behind a line is consumed, so another reader can go on there.
   */
  lines(options?: { readonly isUnbuffered: boolean }): AsyncIterable<string>;
}

/** A file that is being written. Writes are finished when they return. @throws Error as node:fs does */
export interface OutputFile {
  write(bytes: Uint8Array): void;
  /** What was written survives a loss of power when this returns. */
  sync(): void;
  close(): void;
}

/** How a program that was started ended. */
export type ChildEnd =
  | { readonly kind: "exited"; readonly code: number }
  | { readonly kind: "signalled"; readonly signal: string }
  /** It could not be started. The message is the system's. */
  | { readonly kind: "failed"; readonly message: string };

/** How a program is run. */
export type ProgramOptions = {
  readonly env: Readonly<Record<string, string>>;
  readonly stdin: "inherit" | "none";
};

/** The signals with which users, terminals and supervisors end a program. */
export type EndingSignal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGQUIT";
export type JobSignal = EndingSignal | "SIGKILL";

/** A command, with every process that it starts. */
export interface Job {
  readonly commandEnded: Promise<ChildEnd>;
  /** How the command has ended, once all other processes have ended too. */
  readonly ended: Promise<ChildEnd>;
  /** Whether the command gets the signals of a terminal's keys. */
  isInForeground(): boolean;
  signalCommand(signal: JobSignal): void;
  signalAll(signal: JobSignal): void;
}

/** Everything a command may touch. The real one is made in `main.ts`, tests pass one of their own. */
export interface World {
  /** The name this program was called by: "quoratectl" or "etcdctl". */
  readonly programName: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: InputStream;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly clock: Clock;
  /** The wall clock, for what people read. */
  now(): Date;
  /** The memory that is left beside a member in the same container. */
  spareBytes?(): number;
  /** @throws Error as node:fs does. */
  readFile(path: string): Uint8Array;
  /** Makes a file that only its owner may read, or empties the one that is there. @throws Error as node:fs does. */
  createFile(path: string): OutputFile;
  /** The file may replace another one. The new name is on disk when this returns. @throws Error as node:fs does. */
  renameFile(from: string, to: string): void;
  /** True when nothing is there, or a file: a device, a pipe or a directory must not be replaced by one. */
  mayReplace(path: string): boolean;
  /** No matter whether it is there. */
  removeFile(path: string): void;
  /** The targets of the SRV records of a name, best first. @throws Error as node:dns does. */
  resolveService(name: string): Promise<readonly { readonly host: string; readonly port: number }[]>;
  openTransport(endpoint: Endpoint, options: TransportOptions): Transport;
  /** A page of a member, such as /metrics; `undefined` when it cannot be had in time. */
  fetchPage(
    endpoint: string,
    tls: TlsSettings | undefined,
    path: string,
    timeoutMs?: number,
  ): Promise<HttpPage | undefined>;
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
  /** As `runProgram` without input, but it also keeps track of the processes that the program starts. */
  startJob(argv: readonly string[], env: ProgramOptions["env"]): Promise<Job>;
  /** Runs a command line of the program for files. @returns its exit code; undefined when that program is not installed. */
  runOffline?(argv: readonly string[]): Promise<number | undefined>;
  /** Calls `run` for the signals, by default SIGINT and SIGTERM, instead of ending, until it is taken back. Without this, signals end the program. */
  onInterrupt(run: (signal?: EndingSignal) => void, signals?: readonly EndingSignal[]): () => void;
  /** Asks on the terminal, without echo if it is a secret. Without a terminal, a line of standard input is the answer. */
  ask(question: string, options: { readonly isSecret: boolean }): Promise<string>;
}

/** Thrown by writes to a pipe that nobody reads any more. */
export class ClosedPipe extends Error {
  override readonly name = "ClosedPipe";
}

/** A response with status 200. The names of the headers are in lower case. */
export type HttpPage = Readonly<{ body: string; headers: Readonly<Record<string, string | string[] | undefined>> }>;
