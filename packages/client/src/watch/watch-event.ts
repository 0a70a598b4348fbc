import type { Context } from "@opentelemetry/api";
import { type Event, Event_EventType } from "@quorate/proto";
import { ClientError } from "../client-error.js";
import { type Codecs, decodeKey, type Entry, entryOf } from "../kv/entry.js";
import { streamPaths } from "../rpc.js";

/** One change of one key. */
export type WatchEvent<K, V> =
  | {
      readonly type: "put";
      readonly key: K;
      readonly revision: bigint;
      /** Whether the key was not there before. */
      readonly isCreate: boolean;
      readonly entry: Entry<K, V>;
      readonly previous: Entry<K, V> | undefined;
      /** Continues the trace of the write, if that was sampled. Pass it to OpenTelemetry's `context.with`. */
      readonly traceContext?: Context;
    }
  | {
      readonly type: "delete";
      readonly key: K;
      readonly revision: bigint;
      readonly previous: Entry<K, V> | undefined;
      /** Continues the trace of the write, if that was sampled. Pass it to OpenTelemetry's `context.with`. */
      readonly traceContext?: Context;
    };

/** Receives the error of a key or value that a codec refuses. */
export type OnBadValue = (error: ClientError) => void;

/**
 * Decodes the events of whole revisions. An undecodable event is passed to `onBadValue` and left out. Without that
 * callback, decoding ends before the event's revision, and `failure` is its error.
 */
export function decodeEvents<K, V>(
  raw: readonly Event[],
  codecs: Codecs<K, V>,
  onBadValue: OnBadValue | undefined,
): { events: WatchEvent<K, V>[]; failure?: ClientError & { revision: bigint } } {
  const events: WatchEvent<K, V>[] = [];
  for (const event of raw) {
    try {
      events.push(eventOf(event, codecs));
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "client/bad-value") throw error;
      const revision = event.kv?.modRevision ?? 0n;
      const message = `at revision ${revision}, ${error.message}`;
      const parts = { code: error.code, message, revision, method: streamPaths.watch, cause: error.cause };
      const failure = new ClientError(parts) as ClientError & { revision: bigint };
      if (onBadValue === undefined) return { events: events.filter((one) => one.revision < revision), failure };
      onBadValue(failure);
    }
  }
  return { events };
}

function eventOf<K, V>(event: Event, codecs: Codecs<K, V>): WatchEvent<K, V> {
  const record = event.kv;
  if (record === undefined) {
    throw new ClientError({ code: "client/bad-answer", message: "an event has no key", method: streamPaths.watch });
  }
  const previous = previousOf(event, codecs);
  const revision = record.modRevision;
  if (event.type === Event_EventType.DELETE) {
    return { type: "delete", key: decodeKey(record.key, codecs), revision, previous };
  }
  const entry = entryOf(record, codecs);
  return { type: "put", key: entry.key, revision, isCreate: record.version === 1n, entry, previous };
}

function previousOf<K, V>({ prevKv }: Event, codecs: Codecs<K, V>): Entry<K, V> | undefined {
  try {
    return prevKv && entryOf(prevKv, codecs);
  } catch {
    // The event that corrects or deletes a bad value is valid itself, and must be delivered.
    return undefined;
  }
}
