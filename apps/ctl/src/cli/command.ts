import type { Session } from "../connection/session.js";
import type { Forms } from "../output/forms.js";
import type { OutputWriter } from "../output/output-writer.js";
import type { ProcessIo } from "../process-io.js";
import type { FlagTable, FlagValues } from "./flag-table.js";
import type { GlobalValues } from "./global-flags.js";

/** The headings under which the help lists commands, in display order. */
export const groups = [
  "Key-value commands",
  "Cluster maintenance commands",
  "Concurrency commands",
  "Authentication commands",
  "Utility commands",
] as const;

/** The arguments, flags and I/O of one invocation of a command. */
export interface CommandContext<F extends FlagTable> {
  /** Arguments without flags. */
  readonly args: readonly string[];
  /** The number of `args` before `--`, or `undefined` if there is no `--`. */
  readonly argsBeforeDash: number | undefined;
  readonly flags: FlagValues<F>;
  /** The global flags. `connect` adds the values from environment variables. */
  readonly globals: GlobalValues;
  /** Whether a flag, the command's own or a global one, was given on the command line. */
  isGiven(flag: string): boolean;
  /** The interface through which the command does all its I/O: streams, files, clock, network and signals. */
  readonly io: ProcessIo;
  /** The current --command-timeout in milliseconds. Read it before `connect` to ignore ETCDCTL_COMMAND_TIMEOUT. */
  readonly timeoutMs: number;
  /**
   * Applies the environment variables, validates --write-out and the connection flags, and creates the client. Call it
   * after validating the arguments. The session connects on its first request, and is closed when the command ends.
   * @throws CommandFailure
   */
  connect(): Promise<Session>;
  /** Opens another session with some global flags overridden. It does not read the environment again. */
  connectTo(changes: Partial<GlobalValues>): Promise<Session>;
  /**
   * Prints in the format that --write-out selects. `forms` has one printer for each format that the result supports.
   * @throws CommandFailure if `forms` lacks that format.
   */
  print(forms: Forms): void;
  /** Prints text regardless of --write-out. `page` buffers the text for standard output. */
  printText(write: (page: OutputWriter) => void): void;
  /** A line on standard error. */
  warn(line: string): void;
}

/** One command, or a group of them. */
export type Command = CommandSpec<FlagTable>;

/** The definition of a command, in the style of Go's cobra. */
export interface CommandSpec<F extends FlagTable> {
  readonly name: string;
  /** Arguments, as in the usage line: "[options] <key> <value>". */
  readonly usage?: string;
  /** One line, for lists. */
  readonly short: string;
  /** For the command's own help; default: `short`. */
  readonly long?: string;
  /** Heading in the help of the program. Only at the top level. */
  readonly group?: (typeof groups)[number];
  readonly flags?: F;
  /** The flags that all commands share. Set only on the root command. Default: the flags for connecting to members. */
  readonly globals?: FlagTable;
  /** The subcommands. A command without `run` is a group and prints its help. */
  readonly commands?: readonly Command[];
  /** The environment variables that this command reads itself. */
  readonly environmentVariables?: readonly string[];
  /**
   * The free memory that the command requires when it shares a member's container. Default: the root command's, or 0.
   */
  readonly memoryBytes?: number;
  /** Returns a result to print in the --write-out format, or an exit code. @throws CommandFailure, ClientError */
  run?(context: CommandContext<F>): Promise<Forms | number | undefined>;
}

/** Infers the types of the flags, so that `context.flags` is typed in `run`. */
export function defineCommand<const F extends FlagTable>(command: CommandSpec<F>): Command {
  return command;
}
