import type { WorkerOptions } from "node:worker_threads";

/**
 * Keeps the application's Node options out of a library's thread. A preloaded module would run there again, and
 * `--input-type` would keep the thread from starting.
 */
export function isolatedThreadOptions(): Required<Pick<WorkerOptions, "execArgv">> & { env: NodeJS.ProcessEnv } {
  const { NODE_OPTIONS: _options, ...env } = process.env;
  const sourceMaps = process.sourceMapsEnabled ? ["--enable-source-maps"] : [];
  return { env, execArgv: ["--disable-warning=ExperimentalWarning", ...sourceMaps] };
}
