import { findPathFlagProblem } from "@quorate/common/internal";
import { noticeReady, noticeStopping } from "../lifecycle/process/init-notice.js";
import { stopOnSignals } from "../lifecycle/process/signals.js";
import { CannotStart } from "./cannot-start.js";
import type { ProgramPorts, RunningProgram } from "./running-program.js";
import { startGateway } from "./start-gateway.js";
import { startGrpcProxy } from "./start-grpc-proxy.js";
import { commandIndex, flagLines, type FlagTable, type FlagValues, readFlags } from "./words/flag-table.js";
import { gatewayFlags, grpcProxyFlags } from "./words/flags.js";

/** The two proxy programs, named by the first argument of the command line. */
export type ProgramName = "gateway" | "grpc-proxy";

const abouts: Readonly<Record<ProgramName, string>> = {
  gateway: "start the gateway, a TCP proxy that forwards connections to available members",
  "grpc-proxy": "start the gRPC proxy, which caches reads and coalesces watches",
};
/** The longest time that a graceful stop may take. */
const deadlineMs = 5_000;

/** Runs one of the programs. Returns once it is serving, or has printed help or an error. */
export async function runProgram(name: ProgramName, ports: ProgramPorts): Promise<void> {
  if (name === "gateway") return run(name, { table: gatewayFlags, start: startGateway }, ports);
  return run(name, { table: grpcProxyFlags, start: startGrpcProxy }, ports);
}

type Plan<Table extends FlagTable> = Readonly<{
  table: Table;
  start: (flags: FlagValues<Table>, ports: ProgramPorts) => Promise<RunningProgram>;
}>;

async function run<Table extends FlagTable>(name: ProgramName, plan: Plan<Table>, ports: ProgramPorts): Promise<void> {
  const { world } = ports;
  const words = world.argv.slice(1);
  const at = commandIndex(words, plan.table);
  if (words[at] !== "start") return world.writeOut(helpOf(name));
  const flags = readFlags(words.toSpliced(at, 1), plan.table);
  if (flags.kind === "help") return world.writeOut(flagsHelpOf(name, plan.table));
  if (flags.kind === "wrong") return refuse(`${flags.message}; "etcd ${name} start --help" lists the flags`, ports);
  const pathProblem = findPathFlagProblem(Object.entries(flags.values));
  if (pathProblem !== undefined) return refuse(pathProblem, ports);
  try {
    supervise(await plan.start(flags.values, ports), ports);
  } catch (error) {
    if (!(error instanceof CannotStart)) throw error;
    refuse(error.message, ports);
  }
}

function refuse(message: string, { world }: ProgramPorts): void {
  world.writeError(`Error: ${message}\n`);
  world.exit(1);
}

function supervise(program: RunningProgram, { world, clock }: ProgramPorts): void {
  const { logger } = program;
  let isStopping = false;
  const stop = async (): Promise<void> => {
    isStopping = true;
    await Promise.all([noticeStopping(world.notifyInit, logger), program.stop()]);
  };
  stopOnSignals(stop, { deadlineMs }, { process: world.signals, clock, logger });
  void noticeReady(world.notifyInit, { logger, isOver: () => isStopping });
}

function helpOf(name: ProgramName): string {
  const [about] = abouts[name].split(":");
  return `${name} related command

Usage:
  etcd ${name} [command]

Available Commands:
  start       ${about}

Flags:
  -h, --help   help for ${name}

Use "etcd ${name} [command] --help" for more information about a command.
`;
}

function flagsHelpOf(name: ProgramName, table: FlagTable): string {
  return `${abouts[name]}

Usage:
  etcd ${name} start [flags]

Flags:
${flagLines(table)}  -h, --help   help for start
`;
}
