import { RangeRequest, RangeStreamResponse } from "@quorate/proto";
import { callOptionsOf, type StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { rpcs, streamPaths } from "../rpc.js";
import { readStream } from "../server-stream.js";
import type { Span } from "../span.js";
import { type Codecs, codecsFor, type Entry, entryOf } from "./entry.js";
import { type Header, headerOf } from "./header.js";
import { type ReadOptions, rangeRequest } from "./operation.js";
import type { OwnNames } from "../option-names.js";

const pageNames = {
  revision: "any",
  serializable: "boolean",
  keysOnly: "boolean",
  pageSize: "any",
} satisfies OwnNames<PageOptions>;

/** The options of a paginated read. All pages are read at one revision. */
export type PageOptions = Omit<StreamOptions, "timeoutMs"> &
  Pick<ReadOptions, "revision" | "serializable" | "keysOnly"> & {
    /** Entries per request. Default 1,000. */
    readonly pageSize?: number | undefined;
    /** The timeout of each request. */
    readonly timeoutMs?: number | undefined;
  };

/** One page of consecutive entries. */
export type Page<K, V> = {
  readonly header: Header;
  /** The one revision of all pages. */
  readonly revision: bigint;
  readonly entries: readonly Entry<K, V>[];
  /** The number of keys from the start of this page to the end of the range. */
  readonly remaining: bigint;
};

/**
 * Walks over a range page by page, in the order of the keys. The first page fixes the revision.
 * @throws ClientError "etcd/compacted" when the revision is compacted away meanwhile.
 */
export async function* readPages<K, V>(
  caller: Caller,
  target: K | Span<K>,
  options: PageOptions,
  codecs: Codecs<K, V>,
): AsyncGenerator<Page<K, V>, void, undefined> {
  checkCallOptions(options, pageNames);
  const { pageSize, ...readOptions } = options;
  const request = rangeRequest(target, { ...readOptions, limit: pageSize ?? 1_000 }, codecs);
  const decoders = codecsFor(request, codecs);
  for (;;) {
    const response = await caller.call(rpcs.range, request, callOptionsOf(options));
    const header = headerOf(response);
    if (request.revision <= 0n) request.revision = header.revision;
    const entries = response.kvs.map((record) => entryOf(record, decoders));
    yield { header, revision: request.revision, entries, remaining: response.count };
    const last = response.kvs.at(-1);
    if (!response.more || last === undefined) return;
    request.key = keyAfter(last.key);
  }
}

/**
 * Reads a range as the member streams it (RangeStream, new in etcd 3.7), in chunks of its own choice; members that do not know
 * the method are read page by page.
 */
export async function* streamEntries<K, V>(
  caller: Caller,
  target: K | Span<K>,
  options: PageOptions,
  codecs: Codecs<K, V>,
): AsyncGenerator<Entry<K, V>, void, undefined> {
  checkCallOptions(options, pageNames);
  const { pageSize: _, ...readOptions } = options;
  const range = rangeRequest(target, readOptions, codecs);
  const decoders = codecsFor(range, codecs);
  const message = RangeRequest.encode(range);
  try {
    const request = { path: streamPaths.rangeStream, message, kind: "server" } as const;
    for await (const bytes of readStream(caller, request, callOptionsOf(options))) {
      const chunk = RangeStreamResponse.decode(bytes).rangeResponse;
      for (const record of chunk?.kvs ?? []) yield entryOf(record, decoders);
    }
    return;
  } catch (error) {
    // This error comes before the first message, so no entry is yielded twice.
    if (!(error instanceof ClientError) || error.code !== "etcd/unimplemented") throw error;
  }
  for await (const page of readPages(caller, target, options, codecs)) yield* page.entries;
}

/** The smallest key behind this one. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
