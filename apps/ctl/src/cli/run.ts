import { ClientError } from "@quorate/client";
import { CommandFailure } from "../command-failure.js";
import { toCommandFailure } from "../connection/go-error.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { type Forms, checkOutputFormat, printInFormat } from "../output/forms.js";
import { OutputWriter } from "../output/output-writer.js";
import { styled } from "../output/terminal-text.js";
import { ClosedPipe, type ProcessIo } from "../process-io.js";
import { checkPaths } from "./check-paths.js";
import type { Command, CommandContext } from "./command.js";
import { applyEnvironment, debugLines } from "./environment.js";
import { type FoundCommand, findCommand } from "./find-command.js";
import type { FlagTable } from "./flag-table.js";
import { type GlobalValues, globalFlags, globalsOf } from "./global-flags.js";
import { helpFlag, helpText, usageText } from "./help.js";
import { type ParsedArguments, parseArguments } from "./parse-flags.js";
import { checkedOutput, requireMemory } from "./shared-container.js";

/**
 * Runs one command line, with all I/O going through `io`. It never throws.
 * @returns the exit code.
 */
export async function runCommandLine(root: Command, argv: readonly string[], io: ProcessIo): Promise<number> {
  let found: FoundCommand | undefined;
  try {
    found = findCommand(root, argv, { ...globalsOf(root), help: helpFlag });
    return await runFound(found, io);
  } catch (error) {
    return report(error, found, { argv, io });
  }
}

/**
 * Formats an error that no command handles.
 * @param argv the program's arguments. With --debug, the stack trace is included.
 */
export function unexpectedErrorText(error: unknown, argv: readonly string[]): string {
  if (!(error instanceof Error)) return `Error: ${String(error)}\n`;
  const wantsStack = argv.includes("--debug");
  const isSystemError = "syscall" in error;
  if (wantsStack && error.stack !== undefined) return `Error: ${error.stack}\n`;
  return `Error: ${error.message}${isSystemError ? "" : " (unexpected; --debug shows where)"}\n`;
}

async function runFound(found: FoundCommand, io: ProcessIo): Promise<number> {
  const { command, path } = found;
  const parsed = parseArguments(found.rest, { ...globalsOf(path[0]), ...command.flags, help: helpFlag });
  if (command.run === undefined || parsed.values.get("help") === true) {
    io.stdout.write(helpText(path, (heading) => styled(heading, "bold", io.stdout, io)));
    return ExitCode.Success;
  }
  checkPaths(command, parsed);
  requireMemory(io, command.memoryBytes ?? path[0]?.memoryBytes ?? 0);
  const invocation = new Invocation(command, parsed, io);
  try {
    const result = await command.run(invocation);
    if (typeof result === "number") return result;
    if (result !== undefined) invocation.print(result);
    return ExitCode.Success;
  } finally {
    await invocation.showTraces();
    invocation.close();
  }
}

/** Prints the error that ended a command on standard error. @returns the exit code. */
function report(
  error: unknown,
  found: FoundCommand | undefined,
  { argv, io }: { readonly argv: readonly string[]; readonly io: ProcessIo },
): number {
  if (error instanceof ClosedPipe) return ExitCode.BrokenPipe;
  const failure = error instanceof ClientError ? toCommandFailure(error) : error;
  try {
    const text = failure instanceof CommandFailure ? failureText(failure, found) : unexpectedErrorText(failure, argv);
    io.stderr.write(text.replace(/^Error:/, (word) => styled(word, "alarm", io.stderr, io)));
  } catch {
    // Standard error cannot be written. The exit code still reports the failure.
  }
  return failure instanceof CommandFailure ? failure.exitCode : ExitCode.Error;
}

function failureText(failure: CommandFailure, found: FoundCommand | undefined): string {
  if (failure.display === "silent" || failure.message === "") return "";
  const usage = failure.display === "usage" && found !== undefined ? `${usageText(found.path)}\n` : "";
  return `Error: ${failure.message}\n${usage}`;
}

class Invocation implements CommandContext<FlagTable> {
  readonly io: ProcessIo;
  readonly #command: Command;
  readonly #parsed: ParsedArguments;
  readonly #write: (bytes: Uint8Array) => void;
  readonly #sessions: Session[] = [];

  constructor(command: Command, parsed: ParsedArguments, io: ProcessIo) {
    this.#command = command;
    this.#parsed = parsed;
    this.io = io;
    this.#write = checkedOutput(io);
  }

  get args(): readonly string[] {
    return this.#parsed.args;
  }

  get argsBeforeDash(): number | undefined {
    return this.#parsed.argsBeforeDash;
  }

  get flags() {
    return Object.fromEntries(this.#parsed.values);
  }

  get globals(): GlobalValues {
    // The cast is safe because `GlobalValues` is derived from the table that the values were parsed with.
    return this.flags as GlobalValues;
  }

  get timeoutMs(): number {
    return this.globals["command-timeout"];
  }

  isGiven(flag: string): boolean {
    return this.#parsed.given.has(flag);
  }

  async connect(): Promise<Session> {
    applyEnvironment(globalFlags, this.#parsed, this.#command.environmentVariables ?? [], this.io);
    checkPaths(this.#command, this.#parsed);
    if (this.globals.debug) this.io.stderr.write(debugLines(globalFlags, this.#parsed.values));
    return this.connectTo({});
  }

  async connectTo(changes: Partial<GlobalValues>): Promise<Session> {
    // Imported lazily, so that commands without requests do not load the HTTP/2 client.
    const { openSession } = await import("../connection/connect.js");
    const isGiven = (flag: string) => this.isGiven(flag) || Object.hasOwn(changes, flag);
    const session = await openSession({ ...this.globals, ...changes }, isGiven, this.io);
    this.#sessions.push(session);
    checkOutputFormat(this.globals["write-out"]);
    return session;
  }

  print(forms: Forms): void {
    const { "write-out": name, hex } = this.globals;
    this.printText((page) => printInFormat(page, forms, checkOutputFormat(name), { isHex: hex }));
  }

  printText(write: (page: OutputWriter) => void): void {
    const page = new OutputWriter(this.#write);
    write(page);
    page.flush();
  }

  warn(line: string): void {
    this.io.stderr.write(`${line}\n`);
  }

  /** Prints the traces for --trace. It also runs after a failure, when they are most useful. */
  async showTraces(): Promise<void> {
    const traced = this.#sessions.filter(({ traceIds }) => traceIds.length > 0);
    if (traced.length === 0) return;
    const { waterfallsOf } = await import("../output/waterfall.js");
    for (const session of traced) this.io.stderr.write(await waterfallsOf(session));
  }

  close(): void {
    for (const session of this.#sessions) session.close();
  }
}
