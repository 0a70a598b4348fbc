import type { Tracer } from "@quorate/common";

type TracerPorts = Readonly<{ tracer?: Tracer | undefined; tracerOf?: ((scope: string) => Tracer) | undefined }>;

/** The tracer whose instrumentation scope is that package. Undefined without tracing. */
export function packageTracer(
  ports: TracerPorts,
  packageName: "auth" | "lease" | "mvcc" | "raft" | "wal",
): Tracer | undefined {
  return ports.tracerOf?.(`@quorate/${packageName}`) ?? ports.tracer;
}
