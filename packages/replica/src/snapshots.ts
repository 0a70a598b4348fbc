import { SpanStatusCode } from "@opentelemetry/api";
import type { Context } from "./context.js";
import { messageOf, ReplicaError } from "./replica-error.js";
import { describeDifference, StateSummarizer } from "./state-summary.js";
import type { SnapshotHeader, StoredSnapshot } from "./storage.js";

/** Writes the machine's state to a new, synced file. @param captured called when commands may be applied again. */
export function takeSnapshot(
  context: Context,
  header: SnapshotHeader,
  { signal, captured }: { signal: AbortSignal; captured?: () => void },
): Promise<StoredSnapshot> {
  const { machine } = context.settings;
  return traced(context, "replica.snapshot", async () => {
    const writer = context.storage.files.create();
    const summarizer = new StateSummarizer();
    try {
      for await (const record of machine.records(summarizer)) {
        if (machine.isSnapshotImmutable) captured?.();
        await writer.writeRecord(record);
        signal.throwIfAborted();
      }
      captured?.();
      return { ...header, summary: summarizer.summary, file: await writer.finish() };
    } catch (error) {
      writer.discard();
      throw error;
    }
  });
}

/** Replaces the machine's state. The file is verified first, so that the machine never sees corrupt records. */
export async function restoreSnapshot(context: Context, snapshot: StoredSnapshot, signal: AbortSignal): Promise<void> {
  await traced(context, "replica.restore", async () => {
    const reader = context.storage.files.open(snapshot.file);
    async function* records(): AsyncIterable<Uint8Array> {
      for await (const record of reader.records()) {
        signal.throwIfAborted();
        yield record;
      }
    }
    try {
      for await (const _ of reader.chunks()) signal.throwIfAborted();
      await context.settings.machine.restore(records());
    } catch (cause) {
      if (cause instanceof ReplicaError) throw cause;
      throw new ReplicaError("replica/failed", "the machine cannot restore a snapshot", { cause });
    } finally {
      reader.close();
    }
    await checkRestored(context, snapshot, signal);
    return snapshot;
  });
}

/**
 * Warns if the fingerprint (`summary`) of the restored state differs from the one taken when the snapshot was saved.
 */
async function checkRestored(
  { settings, warn }: Context,
  { index, summary }: StoredSnapshot,
  signal: AbortSignal,
): Promise<void> {
  if (summary === undefined || signal.aborted) return;
  const difference = await settings.machine.summarize(signal).then(
    (restored) => describeDifference(summary, restored),
    (error) => `taking a snapshot of it fails (${messageOf(error)})`,
  );
  if (difference === undefined) return;
  warn(
    new ReplicaError(
      "replica/restore-differs",
      `the restored state is not the one saved at index ${index}: ${difference}`,
    ),
  );
}

async function traced(
  { ports, settings }: Context,
  name: string,
  work: () => Promise<StoredSnapshot>,
): Promise<StoredSnapshot> {
  const span = ports.tracer.startSpan(name, { root: true, attributes: { "replica.name": settings.name } });
  try {
    const snapshot = await work();
    const fields = { "raft.index": snapshot.index, "replica.snapshot.bytes": snapshot.file.sizeBytes };
    span.setAttributes(fields);
    ports.logger.info(name === "replica.snapshot" ? "took snapshot" : "restored snapshot", fields);
    return snapshot;
  } catch (error) {
    span.setStatus({ code: SpanStatusCode.ERROR });
    throw error;
  } finally {
    span.end();
  }
}
