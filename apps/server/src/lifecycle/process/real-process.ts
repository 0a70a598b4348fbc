import { readFileSync } from "node:fs";
import { arch, availableParallelism, networkInterfaces, platform } from "node:os";
import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { withoutSecrets } from "../../config/secrets.js";
import type { Wait } from "../../api/http/profiles.js";
import type { ProcessView } from "../../api/http/debug-pages.js";
import { openLogOutputs, readFileDescriptors, readMemoryUsage } from "@quorate/telemetry/internal";
import { RealClock } from "@quorate/common";
import { containerMemory, exitDespiteLookups, lookUpAddresses, lookUpService } from "@quorate/common/internal";
import { openJournalSocket } from "../../ports/journal-socket.js";
import { askPeer } from "../start/cluster/ask-peer.js";
import type { ProcessWorld } from "./daemon.js";
import { defaultHostOf } from "./default-host.js";
import { endAtOnce } from "./end-at-once.js";
import { afterPendingSignals, restartProcess } from "./restart-process.js";
import { systemdNotify } from "./systemd-notify.js";

/** The process that runs this program. */
export function realProcess(): ProcessWorld {
  return {
    argv: process.argv.slice(2),
    environment: process.env,
    ...realMachine(),
    journal: { open: openJournalSocket, identifier: process.env.QUORATE_PROGRAM ?? "quorate" },
    signals: {
      pid: process.pid,
      on: (signal, run) => process.on(signal, run),
      off: (signal, run) => process.off(signal, run),
      afterPending: afterPendingSignals,
      raise: (signal) => process.kill(process.pid, signal),
      outlivesTerminal: process.env.QUORATE_OUTLIVES_TERMINAL === "true",
      end: endAtOnce,
    },
    notifyInit: systemdNotify(process.env),
    onUncaught: (run) => {
      process.on("uncaughtException", run);
      // The core also runs in callbacks of promises. No option of Node's may let it go on with a broken invariant.
      process.on("unhandledRejection", (reason) => run(reason instanceof Error ? reason : new Error(String(reason))));
    },
    writeOut: (text) => process.stdout.write(text),
    writeError: (text) => {
      // As the log: whether anybody reads it must not decide how the process ends.
      const output = openLogOutputs(["stderr"]);
      output.write(text);
      output.close();
    },
    exit: (code) => exitDespiteLookups(code, import.meta.url),
    restart: restartProcess,
    end: endAtOnce,
  };
}

/** Files, clock and network: what is the same for a daemon and for an embedded member. */
export function realMachine(): Pick<
  ProcessWorld,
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
    // Few members need it, and it takes as long to load as a tenth of a start.
    openRegistry: async (settings) => (await import("../start/cluster/registry-client.js")).openRegistry(settings),
  };
}

/** The process as `/debug` shows it. */
export const realProcessView: ProcessView = {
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
    return undefined; // another system: nothing is advertised in place of 0.0.0.0
  }
}
