import type { Clock, Random } from "@quorate/common";
import type { AppLogger } from "@quorate/telemetry";
import type { ProcessView } from "../api/http/debug-pages.js";
import type { Wait } from "../api/http/profiles.js";
import type { ProcessWorld } from "../lifecycle/process/daemon.js";

/** The world of a program that stands in front of members. */
export type ProgramPorts = Readonly<{
  world: ProcessWorld;
  clock: Clock;
  random: Random;
  wait: Wait;
  process: ProcessView;
  hostname: string;
}>;

/** A program that serves. */
export interface RunningProgram {
  readonly logger: AppLogger;
  /** Lets what runs finish, then closes everything. */
  stop(): Promise<void>;
}
