import type { Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { MessageBuilder } from "@quorate/state-machine";
import type { ResponseHeaders } from "../contract/response-headers.js";

const field = { watchId: 2, created: 3, canceled: 4, compactRevision: 5, cancelReason: 6, fragment: 7 } as const;

/** The watch ID of responses that belong to no watcher: a rejected creation, or progress of the whole stream. */
export const noWatcher = -1n;

/** Smaller IDs are encoded once and shared. Larger ones are encoded for each watcher. */
const sharedIdsMax = 4_096n;

/** Encodes `WatchResponse` messages. */
export class WatchResponseEncoder {
  readonly #headers: ResponseHeaders;
  readonly #builder = new MessageBuilder();
  /** Encoded `watch_id` fields by ID. All streams assign the same small IDs, so they share these. */
  readonly #idFields: Uint8Array[] = [];
  /** An encoded ID outlives the responses around it, and would keep the builder's whole buffer in memory. */
  readonly #idSlab = new ByteSlab(1024);

  constructor(headers: ResponseHeaders) {
    this.#headers = headers;
  }

  created(id: bigint, revision: Revision): Uint8Array {
    return this.#begin(revision, id).flag(field.created, true).take();
  }

  /** A rejected creation, which etcd's protocol expresses as both created and cancelled. */
  rejected(revision: Revision, reason: string): Uint8Array {
    this.#begin(revision, noWatcher).flag(field.created, true).flag(field.canceled, true);
    return this.#builder.bytes(field.cancelReason, Buffer.from(reason)).take();
  }

  canceled(id: bigint, revision: Revision): Uint8Array {
    return this.#begin(revision, id).flag(field.canceled, true).take();
  }

  /** The member cancels a watcher, with a reason. */
  ended(id: bigint, revision: Revision, reason: string): Uint8Array {
    this.#begin(revision, id).flag(field.canceled, true);
    return this.#builder.bytes(field.cancelReason, Buffer.from(reason)).take();
  }

  /** The watcher needs a compacted revision. As in etcd, the header then has no revision. */
  compacted(id: bigint, compacted: Revision): Uint8Array {
    return this.#begin(0, id).flag(field.canceled, true).number(field.compactRevision, compacted).take();
  }

  progress(id: bigint, revision: Revision): Uint8Array {
    return this.#begin(revision, id).take();
  }

  /** The beginning of a message that has only a part of the events. */
  fragmentPrefix(id: bigint, revision: Revision): Uint8Array {
    return this.#begin(revision, id).flag(field.fragment, true).take();
  }

  /** The first part of a message with events, for all watchers. Their `idField` and the events follow. */
  header(revision: Revision): Uint8Array {
    return this.#headers.atRevision(revision);
  }

  idField(id: bigint): Uint8Array {
    if (id < 0n || id >= sharedIdsMax) return this.#encodeId(id);
    const position = Number(id);
    this.#idFields[position] ??= this.#encodeId(id);
    return this.#idFields[position];
  }

  #encodeId(id: bigint): Uint8Array {
    const encoded = this.#builder.int64(field.watchId, id).take();
    const copy = this.#idSlab.take(encoded.length);
    copy.set(encoded);
    return copy;
  }

  #begin(revision: Revision | 0, id: bigint): MessageBuilder {
    return this.#builder.raw(this.#headers.atRevision(revision)).int64(field.watchId, id);
  }
}
