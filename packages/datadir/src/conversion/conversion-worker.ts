// The thread that converts a data directory or a snapshot between etcd's and Quorate's formats.
import { parentPort, workerData } from "node:worker_threads";
import { withDefaultPorts } from "@quorate/common";
import { asDatadirError, DatadirError } from "../datadir-error.js";
import type { Conversion, ConversionMessage, ConversionResults } from "./conversion-thread.js";
import { type ConversionProgress, convertInPlace } from "./convert-in-place.js";
import { snapshotFromEtcd } from "./snapshot-from-etcd.js";
import { snapshotToEtcd } from "./snapshot-to-etcd.js";

/** Progress within one step is reported this often. */
const progressMs = 2000;

const post = (message: ConversionMessage): void => parentPort?.postMessage(message);

async function convert(conversion: Conversion): Promise<ConversionResults[keyof ConversionResults]> {
  if (conversion.kind === "to-etcd") return { v2Store: snapshotToEtcd(conversion) };
  if (conversion.kind === "from-etcd") return { mislistedLearners: snapshotFromEtcd(conversion) };
  const { clock, logger } = withDefaultPorts({});
  const startMs = clock.monotonicMs();
  let last = { step: "", atMs: startMs };
  const onProgress = (progress: ConversionProgress): void => {
    const atMs = clock.monotonicMs();
    if (progress.step === last.step && atMs - last.atMs < progressMs) return;
    last = { step: progress.step, atMs };
    post({ progress });
  };
  const kept = await convertInPlace(conversion, { clock, logger, onProgress });
  return { kept, tookMs: Math.round(clock.monotonicMs() - startMs) };
}

const conversion = workerData as Conversion;
convert(conversion).then(
  (result) => post({ result }),
  (cause: unknown) => {
    const error = asDatadirError(cause, conversion.kind === "directory" ? conversion.dataDir : conversion.from);
    if (!(error instanceof DatadirError)) throw error;
    post({ fault: error.fault });
  },
);
