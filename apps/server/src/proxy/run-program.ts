import { findPathFlagProblem } from "@quorate/common/internal";
import { notifyReady, notifyStopping } from "../lifecycle/process/init-notice.js";
import { stopOnSignals } from "../lifecycle/process/signals.js";
import { StartupError } from "./startup-error.js";
import type { ProgramPorts, RunningProgram } from "./running-program.js";
import { startGateway } from "./start-gateway.js";
import { startGrpcProxy } from "./start-grpc-proxy.js";
import { commandIndex, formatFlagHelp, type FlagTable, type FlagValues, readFlags } from "./flags/flag-table.js";
import { gatewayFlags, grpcProxyFlags } from "./flags/flags.js";

/** The two proxy programs, named by the first argument of the command line. */
export type ProgramName = "gateway" | "grpc-proxy";

const descriptions: Readonly<Record<ProgramName, string>> = {
  gateway: "start the gateway, a TCP proxy that forwards connections to available members",
  "grpc-proxy": "start the gRPC proxy, which caches reads and coalesces watches",
};
/** The longest time that a graceful stop may take. */
const stopTimeoutMs = 5_000;

/** Runs one of the programs. Returns once it is serving, or has printed help or an error. */
export async function runProgram(name: ProgramName, ports: ProgramPorts): Promise<void> {
  if (name === "gateway") return run(name, { table: gatewayFlags, start: startGateway }, ports);
  return run(name, { table: grpcProxyFlags, start: startGrpcProxy }, ports);
}

/** `table` defines the program's flags. */
type ProgramDefinition<Table extends FlagTable> = Readonly<{
  table: Table;
  start: (flags: FlagValues<Table>, ports: ProgramPorts) => Promise<RunningProgram>;
}>;

async function run<Table extends FlagTable>(
  name: ProgramName,
  definition: ProgramDefinition<Table>,
  ports: ProgramPorts,
): Promise<void> {
  // `world` is the injected process: its arguments, output, signals and exit.
  const { world } = ports;
  const args = world.argv.slice(1);
  const at = commandIndex(args, definition.table);
  if (args[at] !== "start") return world.writeOut(helpOf(name));
  const flags = readFlags(args.toSpliced(at, 1), definition.table);
  if (flags.kind === "help") return world.writeOut(flagsHelpOf(name, definition.table));
  if (flags.kind === "wrong")
    return exitWithError(`${flags.message}; "etcd ${name} start --help" lists the flags`, ports);
  const pathProblem = findPathFlagProblem(Object.entries(flags.values));
  if (pathProblem !== undefined) return exitWithError(pathProblem, ports);
  try {
    supervise(await definition.start(flags.values, ports), ports);
  } catch (error) {
    if (!(error instanceof StartupError)) throw error;
    exitWithError(error.message, ports);
  }
}

function exitWithError(message: string, { world }: ProgramPorts): void {
  world.writeError(`Error: ${message}\n`);
  world.exit(1);
}

/** Tells the init system that the program is ready, and stops the program on a signal. */
function supervise(program: RunningProgram, { world, clock }: ProgramPorts): void {
  const { logger } = program;
  let isStopping = false;
  const stop = async (): Promise<void> => {
    isStopping = true;
    await Promise.all([notifyStopping(world.notifyInit, logger), program.stop()]);
  };
  stopOnSignals(stop, { deadlineMs: stopTimeoutMs }, { process: world.signals, clock, logger });
  void notifyReady(world.notifyInit, { logger, isEnding: () => isStopping });
}

function helpOf(name: ProgramName): string {
  const [description] = descriptions[name].split(":");
  return `${name} related command

Usage:
  etcd ${name} [command]

Available Commands:
  start       ${description}

Flags:
  -h, --help   help for ${name}

Use "etcd ${name} [command] --help" for more information about a command.
`;
}

function flagsHelpOf(name: ProgramName, table: FlagTable): string {
  return `${descriptions[name]}

Usage:
  etcd ${name} start [flags]

Flags:
${formatFlagHelp(table)}  -h, --help   help for start
`;
}
