import { messageOf } from "@quorate/common/internal";
import type { KeyValue } from "@quorate/proto";
import { ClientError } from "../client-error.js";
import type { Codec } from "../codec.js";

/** A key with its value, revisions and lease. */
export type Entry<K, V> = {
  readonly key: K;
  readonly value: V;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  /** 1 after the key was created, and one more with each put. */
  readonly version: bigint;
  /** 0n: no lease. */
  readonly lease: bigint;
};

/** How keys and values of one kind are written. */
export type Codecs<K, V> = { readonly key: Codec<K>; readonly value: Codec<V> };

/** @throws ClientError "client/bad-value" when a codec refuses what is stored. */
export function entryOf<K, V>(record: KeyValue, codecs: Codecs<K, V>): Entry<K, V> {
  return {
    key: decodeKey(record.key, codecs),
    value: decodeValue(record, codecs),
    createRevision: record.createRevision,
    modRevision: record.modRevision,
    version: record.version,
    lease: record.lease,
  };
}

/** @throws ClientError "client/bad-value" */
export function decodeKey<K>(key: Uint8Array, codecs: Codecs<K, unknown>): K {
  return decoded(() => codecs.key.decode(key), "key", key);
}

/** @throws ClientError "client/bad-value" */
export function decodeValue<K, V>(record: Pick<KeyValue, "key" | "value">, codecs: Codecs<K, V>): V {
  return decoded(() => codecs.value.decode(record.value), "value", record.key);
}

/** The codecs for the response to a read. With `keysOnly` its values are empty, which a codec such as JSON refuses. */
export function codecsFor<K, V>(request: { readonly keysOnly: boolean }, codecs: Codecs<K, V>): Codecs<K, V> {
  if (!request.keysOnly) return codecs;
  let isRefused = false;
  const decode = (empty: Uint8Array): V => {
    try {
      if (!isRefused) return codecs.value.decode(empty);
    } catch {
      isRefused = true;
    }
    return undefined as V;
  };
  return { key: codecs.key, value: { encode: (value) => codecs.value.encode(value), decode } };
}

/** Decodes the response to a write. A failure must not suggest that the write can be repeated. */
export function decodeAfterWrite<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof ClientError) || error.mayHaveRun) throw error;
    const message = `the request was executed, but ${error.message}`;
    throw new ClientError({ code: error.code, message, mayHaveRun: true, cause: error.cause });
  }
}

function decoded<T>(decode: () => T, what: string, key: Uint8Array): T {
  try {
    return decode();
  } catch (error) {
    const shown = new TextDecoder().decode(key);
    throw new ClientError({
      code: "client/bad-value",
      message: `the ${what} stored under "${shown}" cannot be decoded: ${messageOf(error)}`,
      cause: error,
    });
  }
}
