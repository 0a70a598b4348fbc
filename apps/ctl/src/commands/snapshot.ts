import { ClientError } from "@quorate/client";
import { collectGarbage } from "@quorate/common";
import { formatGoBytes, formatGoDuration } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { deadlineText, errorText, isLoginFailure, statusText } from "../connection/go-error.js";
import type { Session } from "../connection/session.js";
import { systemErrorText } from "../connection/tls-settings.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { quoteText } from "../cli/go-values.js";
import { requireMemory } from "../cli/shared-container.js";
import { logLine } from "../output/log-line.js";
import { Progress } from "../output/progress.js";
import type { OutputFile, ProcessIo } from "../process-io.js";
import { untilInterrupted } from "./concurrency/interrupts.js";
import { badArguments } from "./message-forms.js";
import { restoreSpec, runOffline, statusSpec } from "./offline-commands.js";

/**
 * A snapshot is a multiple of `pageBytes` followed by a SHA-256 digest, so its size shows whether the digest is there.
 */
const digestBytes = 32;
const pageBytes = 512;
/** How often garbage is collected during a download, because V8 would let 64 MiB of received buffers accumulate. */
const collectEveryBytes = 1024 * 1024;

const snapshotSave = defineCommand({
  name: "save",
  usage: "<filename>",
  short: "Stores an etcd node backend snapshot to a given file",
  long: `Saves a snapshot of one member's database to a file while the member keeps serving.

The file ends with an integrity hash. It is written under a temporary name and renamed once it is complete and synced.
Unless --command-timeout is given, only the start of the transfer has a timeout.

etcd's tools can restore the snapshot. It is for etcd 3.7, or during a migration for the cluster's etcd version;
"quorateutl snapshot convert" writes it for another version. With --format sqlite, a Quorate member sends its native SQLite database instead.`,
  // The member starts a thread for the snapshot, which needs memory in the shared container.
  memoryBytes: 20 * 1024 * 1024,
  flags: { format: { kind: "string", default: "etcd", help: "snapshot format: etcd or sqlite" } },
  async run(context) {
    const [path = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("snapshot save expects one argument <filename>");
    const { format } = context.flags;
    if (format !== "etcd" && format !== "sqlite")
      throw badArguments(`unknown format ${quoteText(format)}: etcd or sqlite`);
    if (!context.io.mayReplace(path)) {
      throw badArguments(`${path} is a directory, a device or a pipe: a snapshot needs the name of a file`);
    }
    const session = await context.connect();
    if (session.endpoints.length !== 1) {
      const list = session.endpoints.join(" ");
      throw interrupted(`snapshot must be requested to one selected node, not multiple [${list}]`);
    }
    const isBounded = context.isGiven("command-timeout") || (context.io.env.ETCDCTL_COMMAND_TIMEOUT ?? "") !== "";
    const timeoutMs = isBounded ? context.timeoutMs : undefined;
    const version = await untilInterrupted(context.io, (signal) => {
      return save(path, { session, format, timeoutMs, signal }, context.io);
    });
    context.printText((page) => {
      page.line(`Snapshot saved at ${path}`);
      if (version !== "") page.line(`Server version ${version}`);
    });
    return undefined;
  },
});

const snapshotRestore = defineCommand({
  ...restoreSpec,
  run: (context) =>
    runOffline(context, { commandPath: ["snapshot", "restore"], flags: Object.keys(restoreSpec.flags) }),
});

const snapshotStatus = defineCommand({
  ...statusSpec,
  run: (context) => runOffline(context, { commandPath: ["snapshot", "status"], flags: [] }),
});

export const snapshot = defineCommand({
  name: "snapshot",
  short: "Manages etcd node snapshots",
  group: "Cluster maintenance commands",
  commands: [snapshotRestore, snapshotSave, snapshotStatus],
});

/** The options of a snapshot download. If `timeoutMs` is undefined, the transfer has no time limit. */
type DownloadOptions = {
  readonly session: Session;
  readonly format: "etcd" | "sqlite";
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
};

/** Logs a message at the info level. */
type Info = (message: string, fields: Readonly<Record<string, string>>) => void;

/** @returns the storage version that the member reported, or "" if it reported none. */
async function save(path: string, downloadOptions: DownloadOptions, io: ProcessIo): Promise<string> {
  const partialPath = `${path}.part`;
  const file = tryFileOperation(() => io.createFile(partialPath), `could not open ${partialPath} (open ${partialPath}`);
  const info: Info = (message, fields) => io.stderr.write(logLine(io, { level: "info", message, fields }));
  try {
    info("created temporary db file", { path: partialPath });
    const startMs = io.clock.nowMs();
    const { version, size } = await fetchInto(file, partialPath, downloadOptions, info, io);
    info("fetched snapshot", {
      endpoint: downloadOptions.session.endpoints[0] ?? "",
      size: formatGoBytes(size),
      took: formatGoDuration(io.clock.nowMs() - startMs),
      "etcd-version": version,
    });
    tryFileOperation(
      () => io.renameFile(partialPath, path),
      `could not rename ${partialPath} to ${path} (rename ${partialPath} ${path}`,
    );
    info("saved", { path });
    return version;
  } finally {
    io.removeFile(partialPath);
  }
}

async function fetchInto(
  file: OutputFile,
  partialPath: string,
  downloadOptions: DownloadOptions,
  info: Info,
  io: ProcessIo,
): Promise<{ version: string; size: number }> {
  const progress = new Progress(io);
  let version = "";
  let size = 0;
  try {
    // A member may need long to prepare a large snapshot, so the first chunk has no timeout.
    const { maintenance } = downloadOptions.session.client;
    // etcd members ignore this metadata and send their own format.
    const metadata =
      downloadOptions.format === "etcd" ? {} : { metadata: { "quorate-snapshot-format": downloadOptions.format } };
    const chunks = downloadOptions.session.stream((options) => maintenance.snapshot({ ...options, ...metadata }), {
      timeoutMs: downloadOptions.timeoutMs,
      signal: downloadOptions.signal,
      allowsSlowStart: true,
    });
    for await (const chunk of chunks) {
      if (size === 0) info("fetching snapshot", { endpoint: downloadOptions.session.endpoints[0] ?? "" });
      if (chunk.version !== "") version = chunk.version;
      size += chunk.bytes.length;
      if (size % collectEveryBytes < chunk.bytes.length) {
        collectGarbage("young");
        requireMemory(io, 0);
      }
      const totalBytes = size + Number(chunk.remainingBytes);
      progress.show(
        () => `${formatGoBytes(size)} of ${formatGoBytes(totalBytes)}, ${Math.floor((size * 100) / totalBytes)}%`,
      );
      tryFileOperation(() => file.write(chunk.bytes), `could not write ${partialPath} (write ${partialPath}`);
    }
    if (size % pageBytes !== digestBytes) throw interrupted(`sha256 checksum not found [bytes: ${size}]`);
    tryFileOperation(() => file.sync(), `could not sync ${partialPath} (sync ${partialPath}`);
  } catch (error) {
    if (downloadOptions.signal.aborted) throw interrupted("interrupted: nothing was saved", error);
    if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
    const isLocal = error.code.startsWith("client/") || errorText(error) === deadlineText;
    throw interrupted(isLocal ? errorText(error) : statusText(error));
  } finally {
    progress.end();
    file.close();
  }
  return { version, size };
}

/**
 * Runs a file operation.
 * @param messagePrefix the error message up to the system's reason.
 * @throws CommandFailure, exit code 5
 */
function tryFileOperation<T>(run: () => T, messagePrefix: string): T {
  try {
    return run();
  } catch (error) {
    throw interrupted(`${messagePrefix}: ${systemErrorText(error)})`, error);
  }
}

/** A failed save. As in etcdctl, it has the exit code `Interrupted` whatever the cause. */
function interrupted(message: string, cause?: unknown): CommandFailure {
  return new CommandFailure(ExitCode.Interrupted, message, { cause });
}
