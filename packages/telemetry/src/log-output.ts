import { CodedError } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { LineFacts } from "./journal-entry.js";
import { type JournalSocket, JournalWriter } from "./journal-writer.js";
import { openLogFile } from "./log-file.js";
import type { LogRotation } from "./rotated-files.js";
import { RotatingFile } from "./rotating-file.js";
import { BestEffortWriter } from "./best-effort-writer.js";

/** Describes a log output that cannot be opened. */
export type LogOutputFault =
  | { code: "telemetry/log-sink"; path: string; reason: string }
  | { code: "telemetry/log-output"; output: string; reason: string };

/** A log cannot be opened. */
export class LogOutputError extends CodedError<LogOutputFault> {
  constructor(fault: LogOutputFault, options?: ErrorOptions) {
    const output = fault.code === "telemetry/log-sink" ? fault.path : fault.output;
    super(fault, options, `the log output ${output} cannot be opened: ${fault.reason}`);
  }
}

/**
 * A destination for complete log lines. Unless `isDeferred` is in effect, each line is written before `write` returns,
 * so that the last lines before an exit are not lost. A line that cannot be written is dropped without an error.
 */
export interface LogOutput {
  write(line: string, metadata?: LineFacts): void;
  /** How many lines were lost since the last call, once lines can be written again. */
  takeLostLines?(): number;
  close(): void;
}

/** The injected dependencies of log outputs. */
export type LogOutputPorts = Readonly<{
  clock?: Readonly<{ wallMs(): number }>;
  /**
   * While this returns true, files are written in Node's thread pool, so that a stalled disk does not block the caller.
   * It should return false well before the process ends. Pipes and terminals never block.
   */
  isDeferred?: (() => boolean) | undefined;
  /** The systemd journal, and the name of the program there. May throw; absent where there is none. */
  journal?: Readonly<{ open: () => JournalSocket; identifier: string }> | undefined;
}>;

/**
 * Opens the outputs of `--log-outputs`: `default` and `stderr`, `stdout`, `systemd/journal`, or paths of files, which are appended to. A list with `/dev/null` discards all.
 * @throws LogOutputError "telemetry/log-sink" for a file that cannot be opened, "telemetry/log-output" for a journal that cannot be reached.
 */
export function openLogOutputs(
  outputs: readonly string[],
  rotation?: LogRotation,
  { clock = { wallMs: () => Date.now() }, journal, isDeferred }: LogOutputPorts = {},
): LogOutput {
  if (outputs.includes("/dev/null")) return { write: () => {}, close: () => {} };
  const open = (output: string): Sink => {
    if (output === "stderr") return new BestEffortWriter(2, { ownsDescriptor: false, isDeferred });
    if (output === "stdout") return new BestEffortWriter(1, { ownsDescriptor: false, isDeferred });
    if (output === "systemd/journal") return openJournal(journal);
    return openFile(output, rotation, { clock, isDeferred });
  };
  const names = new Set(outputs.map((output) => (output === "default" ? "stderr" : output)));
  const sinks = [...names].map(open);
  return {
    write: (line, metadata) => {
      for (const sink of sinks) sink.write(line, metadata);
    },
    takeLostLines: () => sinks.reduce((lost, sink) => lost + sink.takeLostLines(), 0),
    close: () => {
      for (const sink of sinks) sink.close();
    },
  };
}

type Sink = Required<LogOutput>;

function openJournal(journal: LogOutputPorts["journal"]): Sink {
  const output = "systemd/journal";
  if (journal !== undefined) return new JournalWriter(connect(journal.open), journal.identifier);
  throw new LogOutputError({ code: "telemetry/log-output", output, reason: "not available" });
}

function connect(open: () => JournalSocket): JournalSocket {
  try {
    return open();
  } catch (error) {
    const reason = messageOf(error);
    throw new LogOutputError({ code: "telemetry/log-output", output: "systemd/journal", reason }, { cause: error });
  }
}

function openFile(
  path: string,
  rotation: LogRotation | undefined,
  ports: LogOutputPorts & { clock: { wallMs(): number } },
): Sink {
  try {
    if (rotation !== undefined) return new RotatingFile(path, rotation, ports);
    return new BestEffortWriter(openLogFile(path), { ownsDescriptor: true, isDeferred: ports.isDeferred });
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new LogOutputError({ code: "telemetry/log-sink", path, reason }, { cause: error });
  }
}
