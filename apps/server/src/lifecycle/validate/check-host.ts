import { accessSync, constants, existsSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { type LogFields, silentLogger } from "@quorate/common";
import { findEtcdFiles } from "@quorate/datadir";
import { directoriesOf, type Resolve } from "@quorate/datadir/internal";
import { openLogOutputs } from "@quorate/telemetry/internal";
import { checkCertificates } from "../../api/listen/check-certificates.js";
import { checkGeneratedCertificate } from "../../api/listen/generated-peer-certificate.js";
import type { Config } from "../../config/config.js";
import type { LogLine } from "../../config/log-line.js";
import { logStreams } from "../../config/log-settings.js";
import { discoveryFailed, fatal, type StartFailure } from "../../failure/start-failure.js";
import { codeOf, reasonOf } from "../../failure/system-error.js";
import { openTracing, type ProcessContext } from "../process/daemon.js";
import { checkBlockFile } from "../process/member-memory.js";
import { readInitialCluster, resolveIdentity } from "../start/cluster/resolve-identity.js";
import { identifyDataDirectory } from "../start/data-directory.js";
import { hasLog } from "../start/prepare-start.js";

/**
 * Runs the checks of a start that follow those of the settings, as far as they change no file, take none of the
 * member's ports or locks, and call no peer.
 * @returns the warnings, and the lines of each failure.
 */
export async function checkHost(
  config: Config,
  { resolve, journal }: Pick<ProcessContext, "resolve" | "journal">,
): Promise<readonly LogLine[]> {
  const lines: LogLine[] = [];
  const warn = (message: string, fields: LogFields = {}): void => void lines.push({ level: "warn", message, fields });
  const logger = { ...silentLogger, warn };
  const directory = identifyDataDirectory(config.dataDir);
  const tracing = await openTracing(config, logger);
  if (tracing !== undefined && !("kind" in tracing)) await tracing.shutdown();
  const results = [
    directory,
    tracing !== undefined && "kind" in tracing ? tracing : undefined,
    ...checkLogFiles(config),
    checkJournal(config, journal),
    ...(await checkListeners(config)),
    await checkBackup(config),
    checkBlockFile(config),
    ...checkJoinFiles(config),
    ...(directory.kind === "failure"
      ? []
      : [await checkCertificates(config, { logger }), await checkBootstrap(config, resolve, warn)]),
  ];
  return [...lines, ...results.flatMap((result) => result?.lines ?? [])];
}

async function checkBackup({ backup, memory }: Config): Promise<StartFailure | undefined> {
  const opened = backup && (await import("../process/open-backup.js")).openBackup(backup, memory, []);
  return typeof opened === "string" ? fatal("invalid backup settings", { error: opened }) : undefined;
}

/** The bootstrap settings count only for a member without data. */
async function checkBootstrap(
  config: Config,
  resolve: Resolve,
  warn: (message: string) => void,
): Promise<StartFailure | undefined> {
  const { data, log } = directoriesOf(config.dataDir, config.walDir);
  const { bootstrapError, join, srv, registry, isNewCluster, forcesNewCluster } = config.bootstrap;
  if (forcesNewCluster) warn("--force-new-cluster is set, which removes all other members from the cluster");
  const cluster = join || srv || registry ? undefined : readInitialCluster(config);
  const isAlone = forcesNewCluster || (cluster !== undefined && "size" in cluster && cluster.size === 1);
  const certificateFailure = isAlone ? undefined : checkGeneratedCertificate(config);
  if (hasLog(log) || findEtcdFiles(config) === "member") {
    // Only the database says whether this member has peers.
    for (const { fields } of certificateFailure?.lines ?? []) warn(`unless this member is alone, ${fields?.error}`);
    const error = findWriteError(data, { createsParents: false }) ?? findWriteError(log, { createsParents: false });
    return error === undefined ? undefined : fatal(error);
  }
  warn(`there is no log in ${log}, so the member would start without data`);
  for (const [flag, path] of Object.entries({ "--data-dir": data, ...(config.walDir && { "--wal-dir": log }) })) {
    const error = findWriteError(path, { createsParents: true });
    // This is only a warning, because systemd's StateDirectory= creates the directory at the start.
    if (error !== undefined) warn(`${flag}: ${error}`);
  }
  if (bootstrapError !== undefined) return discoveryFailed(bootstrapError);
  if (cluster !== undefined && "kind" in cluster) return cluster;
  if (cluster === undefined || !isNewCluster) return certificateFailure;
  const identity = await resolveIdentity(config, { resolve, httpGet: () => Promise.reject(new Error("not asked")) });
  return identity.kind === "failure" ? identity : certificateFailure;
}

function checkLogFiles({ log }: Config): StartFailure[] {
  if (log.outputs.includes("/dev/null")) return [];
  return log.outputs.flatMap((path) => {
    if (logStreams.includes(path)) return [];
    const error = statSync(path, { throwIfNoEntry: false })?.isDirectory()
      ? `${path} is a directory`
      : findWriteError(path, { createsParents: log.rotation !== undefined });
    return error === undefined ? [] : [fatal(`--log-outputs: ${error}`)];
  });
}

function checkJournal({ log }: Config, journal: ProcessContext["journal"]): StartFailure | undefined {
  try {
    if (log.outputs.includes("systemd/journal")) openLogOutputs(["systemd/journal"], undefined, { journal }).close();
    return undefined;
  } catch {
    return fatal("--log-outputs: can't find journal");
  }
}

/** Why a path cannot be written or created. */
function findWriteError(path: string, { createsParents }: { createsParents: boolean }): string | undefined {
  let checked = existsSync(path) ? path : dirname(path);
  while (createsParents && !existsSync(checked) && dirname(checked) !== checked) checked = dirname(checked);
  try {
    accessSync(checked === path ? path : `${checked}/.`, constants.W_OK);
    return undefined;
  } catch (error) {
    return `cannot write to ${checked}: ${reasonOf(error)}`;
  }
}

/** A member reads these files only when it has to join, which may be long after the change. */
function checkJoinFiles({ bootstrap: { join }, dataDir, walDir }: Config): { lines: LogLine[] }[] {
  if (join === undefined) return [];
  const tlsFiles = join.endpoints.some(({ isSecure }) => isSecure) ? [join.tls.ca, join.tls.cert, join.tls.key] : [];
  return [join.login?.passwordFile, ...tlsFiles.map((one) => one?.file)].flatMap((path) => {
    try {
      if (path !== undefined) accessSync(path, constants.R_OK);
      return [];
    } catch (error) {
      const level = hasLog(directoriesOf(dataDir, walDir).log) ? "warn" : "fatal";
      return [{ lines: [{ level, message: `--join cannot read ${path}: ${reasonOf(error)}` }] }];
    }
  });
}

/** The running member holds its ports, so each address is tried with a free port instead. */
async function checkListeners(config: Config): Promise<StartFailure[]> {
  const failures: StartFailure[] = [];
  const earlier: { host: string; port: number; url: string }[] = [];
  for (const { address, urls } of [...config.peerListeners, ...config.clientListeners, ...config.metricsListeners]) {
    const url = urls.join(",");
    if ("path" in address) {
      const error = findWriteError(address.path, { createsParents: false });
      if (error !== undefined) failures.push(fatal(`cannot listen on ${url}: ${error}`));
      continue;
    }
    const { port, sharesPort } = address;
    const host = address.host === "localhost" ? "127.0.0.1" : address.host;
    const other = earlier.find((one) => one.port === port && (one.host === host || [host, one.host].some(isWildcard)));
    earlier.push({ host, port, url });
    if (other !== undefined && port !== 0 && sharesPort !== true)
      failures.push(fatal(`cannot listen on both ${other.url} and ${url}, which have the same port`));
    if (!isWildcard(host) && codeOf(await tryToListen(host)) === "EADDRNOTAVAIL")
      failures.push(fatal(`cannot listen on ${url}: ${host} is not an address of this host`));
  }
  return failures;
}

function isWildcard(host: string): boolean {
  return host === "0.0.0.0" || host === "::";
}

function tryToListen(host: string): Promise<unknown> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", resolve).listen(0, host, () => server.close(resolve));
  });
}
