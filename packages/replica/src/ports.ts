import { trace } from "@opentelemetry/api";
import {
  type Clock,
  type Disk,
  type Logger,
  type Meter,
  type PeerNetwork,
  preciseTracer,
  type Random,
  RealClock,
  RealRandom,
  silentLogger,
  silentMeter,
  type Tracer,
} from "@quorate/common";
import { checkKeys } from "./options.js";
import { check } from "./replica-error.js";

/** Injected dependencies. The defaults use the real system and the global tracer, and emit no logs or metrics. */
export type ReplicaPorts = Readonly<{
  logger: Logger;
  tracer: Tracer;
  meter: Meter;
  clock: Clock;
  random: Random;
  /** Runs a function after pending I/O has been handled. Default: `setImmediate`. */
  turn: (run: () => void) => void;
  /** For simulations. The directory is then not locked. */
  disk?: Disk | undefined;
  /** For simulations. It addresses members by `peerIdOf(name)`, and no port is opened. */
  network?: PeerNetwork | undefined;
}>;

export type Ports = ReplicaPorts & Readonly<{ disk: Disk; network: PeerNetwork }>;

export function withDefaults(ports: Partial<ReplicaPorts>): ReplicaPorts {
  checkKeys("ports", ports, ["logger", "tracer", "meter", "clock", "random", "turn", "disk", "network"]);
  const logger = ports.logger ?? silentLogger;
  const levels = ["debug", "info", "warn", "error"] as const;
  check(
    levels.every((level) => typeof logger[level] === "function"),
    `logger must have ${levels.join(", ")}`,
  );
  const tracer = ports.tracer ?? trace.getTracer("@quorate/replica");
  check(typeof tracer.startSpan === "function", "tracer must be an OpenTelemetry tracer");
  const clock = ports.clock ?? new RealClock();
  return {
    ...ports,
    logger,
    tracer: preciseTracer(tracer, clock),
    meter: ports.meter ?? silentMeter,
    clock,
    random: ports.random ?? new RealRandom(),
    turn: ports.turn ?? ((run) => void setImmediate(run)),
  };
}

export function nextIteration(ports: Pick<Ports, "turn">): Promise<void> {
  return new Promise((resolve) => ports.turn(resolve));
}
