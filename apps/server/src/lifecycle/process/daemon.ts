// The life cycle of a member's process: it reads the settings, opens the logger, starts the member, and supervises it
// until a signal or a failure. All access to the OS goes through `ProcessContext`, so tests can simulate the process.
import { type Clock, CodedError, type Logger } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import type { Resolve } from "@quorate/datadir/internal";
import { backupStopMsMax } from "@quorate/features/backup";
import type { Restart } from "@quorate/features/integrity";
import {
  type AppLogger,
  createLogger,
  type LogOutputPorts,
  type Metrics,
  startTracing,
  type Tracing,
} from "@quorate/telemetry";
import { LogOutputError, type MetricsExport, startMetricsExport } from "@quorate/telemetry/internal";
import type { Config } from "../../config/config.js";
import { type LogLine, writeLines } from "../../config/log-line.js";
import type { LogSettings } from "../../config/log-settings.js";
import { withoutSecrets } from "../../config/secrets.js";
import { type ConfigExit, type ConfigInput, type ConfigRun, readConfig } from "../../config/read-config.js";
import { checkCertificates } from "../../serving/listen/check-certificates.js";
import { createDaemonMetrics } from "../../metrics/daemon-metrics.js";
import { identifyDataDirectory } from "../start/data-directory.js";
import { explainFailure } from "../start/explain-failure.js";
import { failureOfStart } from "../start/explain-rejection.js";
import type { GetFromPeer } from "../start/cluster/peer-get.js";
import { type NotifyInit, notifyReady, notifyStopping } from "./init-notice.js";
import { LifecycleLog } from "./lifecycle-log.js";
import type { OpenRegistry } from "../start/cluster/discover-cluster.js";
import { type LockedDirectories, prepareStart } from "../start/prepare-start.js";
import type { ResolveService } from "../start/cluster/srv-discovery.js";
import { exitOnSignalsAsPid1, type SignalPort, stopOnSignals } from "./signals.js";
import { exitCodes, fatal, type StartFailure } from "../../failure/start-failure.js";
import { reasonOf } from "../../failure/system-error.js";

/** The arguments, environment, signals, output and exit of the process, which a test can simulate. */
export type ProcessContext = ConfigInput &
  Readonly<{
    clock: Clock;
    /** DNS lookups: `resolve` finds addresses, and `resolveService` finds SRV records. */
    resolve: Resolve;
    resolveService: ResolveService;
    /** Connects to a v3 discovery service. */
    openRegistry: OpenRegistry;
    askPeer: GetFromPeer;
    /** Where `--log-outputs=systemd/journal` goes. */
    journal?: LogOutputPorts["journal"];
    /** Log files are written in the thread pool while the member serves, so that a stalled disk does not block it. */
    writesLogAsync?: boolean | undefined;
    signals: SignalPort;
    /** Notifies the init system. Absent if it has not asked for notifications. */
    notifyInit?: NotifyInit | undefined;
    writeOut: (text: string) => void;
    writeError: (text: string) => void;
    /** Registers the handler of uncaught errors. */
    onUncaught: (run: (error: Error) => void) => void;
    /** Gets the lines that say why the member is about to end, wherever its log goes. */
    onFailure?: (lines: readonly LogLine[]) => void;
    /** Ends a process in which nothing else runs yet. */
    exit: (code: number) => void;
    /** Ends the process immediately, without waiting for its threads. */
    end: (code: number) => void;
    /**
     * Restarts the member from its settings and files alone. It returns, without calling `beforeEnd`, only if it
     * cannot.
     */
    restart?: ((beforeEnd: () => void) => void) | undefined;
  }>;

/** What a member is started with. */
export type StartContext = Readonly<{
  config: Config;
  logger: AppLogger;
  metrics: Metrics;
  tracing: Tracing | undefined;
  metricsExport: MetricsExport | undefined;
  lifecycleLog: LifecycleLog;
  processContext: Pick<
    ProcessContext,
    "clock" | "resolve" | "resolveService" | "openRegistry" | "askPeer" | "notifyInit"
  >;
  /** Creates the directories and waits for their lock. Call it after the listeners are bound. */
  prepare: () => Promise<LockedDirectories | StartFailure>;
  /** Ends the process, because the member can no longer keep its guarantees. */
  crash: (error: Error) => void;
  /** Starts the member again, unless it is stopping. If that fails, it ends with `cause`. */
  restart: Restart;
}>;

/** A member whose log and database are open. */
export interface RunningMember {
  /** Resolves when it has joined its cluster and serves all requests. Without a quorum it stays pending. */
  readonly ready: Promise<void>;
  /**
   * Resolves when the member ends by itself: with undefined if it was removed from its cluster, or else with the
   * failure.
   */
  readonly ended: Promise<StartFailure | undefined>;
  /** Lets running requests finish, then closes everything. */
  stop(): Promise<void>;
  /** Handles an uncaught error. Absent: such an error ends the process. */
  fail?(error: Error): void;
}

/** Starts a member. An exception is reported as a failed bootstrap. */
export type StartMember = (context: StartContext) => Promise<RunningMember | StartFailure>;

/** How much longer than the request timeout a graceful stop may take. */
const stopMarginMs = 2000;

/** Runs a member from its settings to its end. Returns when it serves, or has failed to. */
export async function runDaemon(processContext: ProcessContext, start: StartMember): Promise<void> {
  const result = readConfig(processContext);
  return result.kind === "exit" ? exitEarly(processContext, result) : runConfigured(processContext, result, start);
}

/** Like `runDaemon`, for settings that have already been read. */
export async function runConfigured(
  processContext: ProcessContext,
  result: ConfigRun,
  start: StartMember,
): Promise<void> {
  const { config } = result;
  // While the member starts or ends, log lines are written synchronously.
  let isServing = (): boolean => false;
  const logger = openLogger(config.log, processContext, () => isServing());
  if (logger === undefined) return;
  writeLines(logger, result.lines);
  logger.info("Running: ", { args: withoutSecrets(processContext.argv) });
  let running: RunningMember | undefined;
  let isEnding = (): boolean => false;
  processContext.onUncaught((error) =>
    running?.fail === undefined ? crash(processContext, { logger, config }, error) : running.fail(error),
  );
  const restoreSignals = exitOnSignalsAsPid1(processContext.signals);
  const certificateFailure = (config.tls ?? config.peerTls) && (await checkCertificates(config, { logger }));
  if (certificateFailure !== undefined) return fail(processContext, logger, certificateFailure);
  const directory = identifyDataDirectory(config.dataDir);
  if (directory.kind === "failure") return fail(processContext, logger, directory);
  writeLines(logger, directory.lines);
  const tracing = await openTracing(config, logger);
  if (tracing !== undefined && "kind" in tracing) return fail(processContext, logger, tracing);
  const metrics = createDaemonMetrics(config, processContext.runtime.version);
  const exportOptions = config.metrics.export && {
    ...config.metrics.export,
    metrics,
    wallMs: () => processContext.clock.wallMs(),
  };
  const metricsExport = exportOptions && (await startMetricsExport(exportOptions, { logger }).catch(exportFailure));
  if (metricsExport !== undefined && "kind" in metricsExport) return fail(processContext, logger, metricsExport);
  const context: StartContext = {
    config,
    logger,
    tracing,
    metrics,
    metricsExport,
    lifecycleLog: new LifecycleLog(config, { runtime: processContext.runtime, logger }),
    processContext,
    prepare: () => prepareStart(config, { ...processContext, logger }),
    crash: (error) => crash(processContext, { logger, config }, error),
    restart: (cause, options) => {
      const restart = (): void => {
        if (!isEnding()) processContext.restart?.(() => logger.close());
        crash(processContext, { logger, config }, cause);
      };
      // Unless the restart is urgent, pending signals are handled first, so that a request to stop is not lost.
      if (options?.isUrgent === true || processContext.signals.afterPending === undefined) return restart();
      processContext.signals.afterPending(() => (isEnding() ? undefined : restart()));
    },
  };
  const member = await start(context).catch((error: unknown) => failureOfStart(error, config));
  // A result with a `kind` is a `StartFailure`.
  if ("kind" in member) {
    restoreSignals();
    await Promise.all([tracing?.shutdown(), context.metricsExport?.shutdown()]);
    return fail(processContext, logger, member);
  }
  running = member;
  isEnding = supervise(processContext, context, member);
  // The temporary handlers are removed only now, because Node discards a queued signal with its last listener.
  restoreSignals();
  isServing = () => processContext.writesLogAsync === true && !isEnding();
  const isReady = await Promise.race([member.ready.then(() => true), member.ended.then(() => false)]);
  if (isReady && !isEnding()) await notifyReady(processContext.notifyInit, { logger, isEnding });
}

/** Prepares the export of spans, if it is enabled. The collector is not contacted yet. */
export async function openTracing({ tracing }: Config, logger: Logger): Promise<Tracing | StartFailure | undefined> {
  return tracing && startTracing(tracing, { logger }).catch(exportFailure);
}

function exportFailure(error: unknown): StartFailure {
  const advice = "Correct the collector's address, or the OTEL_EXPORTER_OTLP_* variables.";
  return fatal("invalid telemetry settings", { error: toError(error).message, advice });
}

/** Writes the output of a run that starts no member, such as `--help` or invalid settings, and exits. */
function exitEarly(processContext: ProcessContext, exit: ConfigExit): void {
  if (exit.lines.length > 0) {
    const logger = openLogger(exit.log, processContext);
    if (logger === undefined) return;
    writeLines(logger, exit.lines);
    logger.close();
  }
  if (exit.stdout !== "") processContext.writeOut(exit.stdout);
  if (exit.stderr !== "") processContext.writeError(exit.stderr);
  processContext.exit(exit.exitCode);
}

/** Opens the logger. If that fails, it reports the error on stderr and exits. */
function openLogger(
  log: LogSettings,
  processContext: ProcessContext,
  isDeferred?: () => boolean,
): AppLogger | undefined {
  try {
    return createLogger(log, { clock: processContext.clock, journal: processContext.journal, isDeferred });
  } catch (error) {
    if (!(error instanceof LogOutputError)) throw error;
    const { fault } = error;
    const reason =
      fault.code === "telemetry/log-sink"
        ? `open sink ${JSON.stringify(fault.path)}: open ${fault.path}: ${reasonOf(error.cause)}`
        : `can't find journal (${error.cause === undefined ? fault.reason : reasonOf(error.cause)})`;
    const logger = createLogger({ level: "info", format: "json", outputs: ["default"] }, processContext);
    logger.warn("failed to verify flags", { error: reason });
    processContext.onFailure?.([{ level: "warn", message: "failed to verify flags", fields: { error: reason } }]);
    processContext.exit(exitCodes.start);
    return undefined;
  }
}

function fail(processContext: ProcessContext, logger: AppLogger, failure: StartFailure): void {
  processContext.onFailure?.(failure.lines);
  writeLines(logger, failure.lines);
  logger.close();
  if (failure.stderr !== "") processContext.writeError(failure.stderr);
  processContext.end(failure.exitCode);
}

function crash(
  processContext: ProcessContext,
  { logger, config }: Pick<StartContext, "logger" | "config">,
  error: Error,
): void {
  const explanation = explainFailure(error, config);
  // These errors are not bugs, so a stack would only hide the advice. The exit code is etcd's.
  if (
    error instanceof CodedError &&
    ["raft/log-lost", "recover/log-lost", "recover/second-store", "migration/stopped", "migration/over-quota"].includes(
      error.fault.code,
    )
  ) {
    return fail(processContext, logger, { ...fatal("member cannot go on", explanation), exitCode: exitCodes.panic });
  }
  const fields = { ...explanation, cause: String(error.cause ?? ""), stack: error.stack };
  processContext.onFailure?.([{ level: "panic", message: "member cannot go on", fields }]);
  logger.panic("member cannot go on", fields);
  logger.close();
  processContext.writeError(`panic: ${error.message}\n`);
  processContext.end(exitCodes.panic);
}

/**
 * Stops the member on a signal, and exits when it ends by itself. @returns a function that tells whether either has
 * happened.
 */
function supervise(processContext: ProcessContext, context: StartContext, member: RunningMember): () => boolean {
  const { config, logger, lifecycleLog, tracing } = context;
  let stopped: Promise<void> | undefined;
  let isFailed = false;
  const stop = (): Promise<void> => {
    stopped ??= (async () => {
      lifecycleLog.closing();
      await Promise.all([notifyStopping(processContext.notifyInit, logger), member.stop()]);
      await Promise.all([tracing?.shutdown(), context.metricsExport?.shutdown()]);
      lifecycleLog.closed();
    })();
    return stopped;
  };
  const deadlineMs =
    config.limits.requestTimeoutMs + stopMarginMs + (config.backup === undefined ? 0 : backupStopMsMax);
  // The last lines may still be queued behind a deferred write.
  const beforeEnd = (): void => (processContext.writesLogAsync === true ? logger.close() : undefined);
  stopOnSignals(
    stop,
    { deadlineMs },
    { process: processContext.signals, clock: processContext.clock, logger, beforeEnd },
  );
  const ended = async (): Promise<void> => {
    const failure = await member.ended;
    if (stopped !== undefined) return; // The signal handler that began the stop ends the process.
    if (failure === undefined) {
      await stop();
      beforeEnd();
      return processContext.end(exitCodes.ok);
    }
    isFailed = true;
    await Promise.all([tracing?.shutdown(), context.metricsExport?.shutdown()]);
    fail(processContext, logger, failure);
  };
  ended().catch((error: unknown) => crash(processContext, context, toError(error)));
  return () => stopped !== undefined || isFailed;
}
