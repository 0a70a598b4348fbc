import { readFileSync, rmSync, statSync } from "node:fs";
import type { Endpoint, Transport } from "@quorate/client/internal";
import { lookUpService, readRereadable } from "@quorate/common/internal";
import { openHttp2Transport } from "../connection/http2-transport.js";
import { systemClock } from "../connection/system-clock.js";
import type { TransportOptions } from "../connection/transport-options.js";
import { argumentText } from "../cli/argument-bytes.js";
import type { ProcessIo } from "../process-io.js";
import { runProgram } from "./child.js";
import { readInheritance } from "./job/inheritance.js";
import { startJob } from "./job/job.js";
import { handOverToOfflineTool } from "./offline-entry.js";
import { createFile, renameFile } from "./output-file.js";
import { readSmallFile } from "./input-file.js";
import { openInput } from "./large-input.js";
import { exchangeBytes } from "./exchange-bytes.js";
import { fetchCertificates } from "./fetch-certificates.js";
import { httpGetFromMember } from "./fetch-page.js";
import { standardInput } from "./standard-input.js";
import { standardOutput } from "./standard-output.js";
import { prompt } from "./terminal.js";

/** Returns the name under which the program was invoked, which the launcher script passes first, and the arguments. */
export function commandLine(defaultName: string): { programName: string; argv: string[] } {
  const [, , programName = defaultName, ...argv] = process.argv;
  return { programName, argv: argv.some((word) => word.includes("\ufffd")) ? rawArguments(argv) : argv };
}

/**
 * Recovers arguments in which Node has replaced invalid UTF-8. /proc has the original bytes, after Node's own options.
 */
function rawArguments(argv: string[]): string[] {
  try {
    const words = argumentText(readFileSync("/proc/self/cmdline")).split("\0").slice(0, -1);
    return words.slice(-argv.length);
  } catch {
    return argv; // Not Linux, so the replacement characters stay.
  }
}

/** Whether the launcher script found SIGHUP ignored, as under `nohup`. Node resets that disposition at startup. */
export function ignoresSighup(): boolean {
  return process.env.QUORATE_OUTLIVES_TERMINAL === "true";
}

/** Implements `ProcessIo` with the operating system. */
export function realProcessIo(programName: string): ProcessIo {
  const stdin = standardInput();
  // It is read before this process opens any file or socket, and only if it may be needed.
  const inheritance = process.argv.includes("lock") ? readInheritance() : undefined;
  return {
    programName,
    env: process.env,
    stdin,
    stdout: standardOutput(1),
    stderr: standardOutput(2),
    clock: systemClock,
    now: () => new Date(),
    readFile: (path) => readRereadable(path, readSmallFile),
    openInput,
    createFile,
    renameFile,
    mayReplace: (path) => statSync(path, { throwIfNoEntry: false })?.isFile() ?? true,
    removeFile: (path) => rmSync(path, { force: true }),
    async resolveService(name) {
      const records = await lookUpService(name);
      records.sort((a, b) => a.priority - b.priority || b.weight - a.weight);
      return records.map((record) => ({ host: record.name, port: record.port }));
    },
    openTransport: (endpoint: Endpoint, options: TransportOptions): Transport => openHttp2Transport(endpoint, options),
    httpGetFromMember,
    fetchCertificates,
    exchangeBytes,
    runProgram,
    startJob: (argv, options) => startJob(argv, options, inheritance ?? readInheritance()),
    runOffline: async (argv) => handOverToOfflineTool("start-offline.cjs", [programName, ...argv]),
    loadBackupReader: async () => handOverToOfflineTool("start-history.cjs", process.argv.slice(2)),
    onInterrupt(run, signals = ["SIGINT", "SIGTERM"]) {
      const handled = signals.filter((signal) => signal !== "SIGHUP" || !ignoresSighup());
      for (const signal of handled) process.on(signal, run);
      return () => {
        for (const signal of handled) process.off(signal, run);
      };
    },
    prompt: (promptText, options) => prompt(promptText, options, stdin),
  };
}
