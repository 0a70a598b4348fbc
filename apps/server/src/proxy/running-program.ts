import type { Clock, Random } from "@quorate/common";
import type { AppLogger } from "@quorate/telemetry";
import type { ProcessInfo } from "../serving/http/debug-pages.js";
import type { Wait } from "../serving/http/profiles.js";
import type { ProcessContext } from "../lifecycle/process/daemon.js";

/** The injected environment of the TCP gateway and the gRPC proxy. */
export type ProgramPorts = Readonly<{
  /** The process's access to its surroundings: arguments, output, signals, name resolution and exit. */
  world: ProcessContext;
  clock: Clock;
  random: Random;
  /** Sleeps for the duration of a profile that `--enable-pprof` serves. */
  wait: Wait;
  process: ProcessInfo;
  hostname: string;
}>;

/** A gateway or gRPC proxy that has started. */
export interface RunningProgram {
  readonly logger: AppLogger;
  /** Stops the program and closes its connections. The gRPC proxy first lets running calls finish. */
  stop(): Promise<void>;
}
