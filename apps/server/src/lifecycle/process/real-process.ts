import { readFileSync } from "node:fs";
import { arch, availableParallelism, networkInterfaces, platform } from "node:os";
import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { withoutSecrets } from "../../config/secrets.js";
import type { Wait } from "../../serving/http/profiles.js";
import type { ProcessInfo } from "../../serving/http/debug-pages.js";
import { openLogOutputs, readFileDescriptors, readMemoryUsage } from "@quorate/telemetry/internal";
import { RealClock } from "@quorate/common";
import { containerMemory, exitDespiteLookups, lookUpAddresses, lookUpService, toError } from "@quorate/common/internal";
import { openJournalSocket } from "../../ports/journal-socket.js";
import { askPeer } from "../start/cluster/peer-get.js";
import type { ProcessContext } from "./daemon.js";
import { defaultHostOf } from "./default-host.js";
import { exitImmediately } from "./exit-immediately.js";
import { afterPendingSignals, restartProcess } from "./restart-process.js";
import { systemdNotify } from "./systemd-notify.js";

/** The `ProcessContext` of the running Node process. */
export function realProcessContext(): ProcessContext {
  return {
    argv: process.argv.slice(2),
    environment: process.env,
    ...realHostServices(),
    journal: { open: openJournalSocket, identifier: process.env.QUORATE_PROGRAM ?? "quorate" },
    signals: {
      pid: process.pid,
      on: (signal, run) => process.on(signal, run),
      off: (signal, run) => process.off(signal, run),
      afterPending: afterPendingSignals,
      raise: (signal) => process.kill(process.pid, signal),
      ignoresHangup: process.env.QUORATE_OUTLIVES_TERMINAL === "true",
      end: exitImmediately,
    },
    notifyInit: systemdNotify(process.env),
    onUncaught: (run) => {
      process.on("uncaughtException", run);
      // The core also runs in promise callbacks. It must never continue after a broken invariant, whatever Node's
      // options say.
      process.on("unhandledRejection", (reason) => run(toError(reason)));
    },
    writeOut: (text) => process.stdout.write(text),
    writeError: (text) => {
      // Written like the log, so that a closed or unread stderr cannot change how the process ends.
      const output = openLogOutputs(["stderr"]);
      output.write(text);
      output.close();
    },
    exit: (code) => exitDespiteLookups(code, import.meta.url),
    restart: restartProcess,
    end: exitImmediately,
  };
}

/** The files, clock and network of the host, which the daemon and an embedded member share. */
export function realHostServices(): Pick<
  ProcessContext,
  | "readFile"
  | "runtime"
  | "defaultHost"
  | "memoryBytes"
  | "clock"
  | "askPeer"
  | "resolve"
  | "resolveService"
  | "openRegistry"
> {
  return {
    readFile: (path) => readFileSync(path),
    runtime: {
      version: process.version,
      platform: platform(),
      architecture: arch(),
      processors: availableParallelism(),
    },
    defaultHost: findDefaultHost(),
    memoryBytes: containerMemory().limitBytes(),
    clock: new RealClock(),
    askPeer,
    resolve: lookUpAddresses,
    resolveService: lookUpService,
    // Loaded lazily: few members use a discovery service, and its client would add a tenth to the start time.
    openRegistry: async (settings) => (await import("../start/cluster/registry-client.js")).openRegistry(settings),
  };
}

/** The process as `/debug` shows it. */
export const realProcessInfo: ProcessInfo = {
  argv: withoutSecrets(process.argv),
  memory: () => ({ ...readMemoryUsage() }),
  heapBytesMax: () => getHeapStatistics().heap_size_limit,
  fileDescriptorLimit: () => readFileDescriptors().limit,
  activeResources: () => process.getActiveResourcesInfo(),
};

/** Waits by the real clock, or until the signal. */
export const realWait: Wait = (ms, signal) =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener("abort", () => {
      clearTimeout(timer);
      resolve();
    });
  });

function findDefaultHost(): string | undefined {
  try {
    return defaultHostOf(readFileSync("/proc/net/route", "utf8"), networkInterfaces());
  } catch {
    return undefined; // Not Linux: no address is advertised instead of 0.0.0.0.
  }
}
