import { anyNumberOfMessages, depthMaxDefault, Reader } from "./reader.js";
import { notBytes, Writer } from "./writer.js";

/** Reads and writes one type of message. */
export interface MessageCodec<T> {
  /** Full name, as "etcdserverpb.PutRequest". */
  readonly name: string;
  /** A message with all fields set: those given, and defaults (0, 0n, "", no bytes, false, [], undefined) for the others. */
  create(fields?: Partial<T>): T;
  /** Encodes into a buffer of its own, of exactly the size. Absent fields, and proto3 fields with their default, take no bytes. */
  encode(message: Partial<T>): Uint8Array;
  /**
   * Encodes into a chunk that it shares with other results, which is much cheaper than allocating a buffer for each
   * message. The bytes are never changed afterwards. It is meant for results that are soon copied: a result that is
   * kept keeps its chunk of 16 KiB alive, and its `buffer` must not be transferred to another thread. Longer messages
   * get a buffer of their own.
   */
  encodePooled(message: Partial<T>): Uint8Array;
  /** Appends the encoded fields, without length or tag. */
  write(message: Partial<T>, writer: Writer): void;
  /**
   * Decodes `bytes` from `start` (default 0) to `end` (default: all). Bytes fields are views of `bytes`, so they keep
   * all of it alive and reflect later changes. Unknown fields, and those with an unexpected wire type, are skipped.
   * @param messagesMax how many nested messages it may contain in all. Each takes far more memory than its encoding.
   * @param depthMax how deep messages may be nested; by default 300, unless the message type sets another limit.
   * @throws ProtoError "proto/malformed"
   */
  decode(bytes: Uint8Array, start?: number, end?: number, messagesMax?: number, depthMax?: number): T;
}

/** The generated functions of one message type. `makeCodec` supplies the rest. */
type Parts<T> = Readonly<{
  name: string;
  /** Creates a message with the default in every field. `create` does the same for the fields that are not given. */
  make: () => T;
  create: (fields: Partial<T>) => T;
  read: (reader: Reader, message: T) => T;
  write: (message: Partial<T>, writer: Writer) => void;
  depthMax?: number;
}>;

/** A writer whose buffer has grown beyond this is not kept for the next message. */
const reusedWriterBytesMax = 1_048_576;
const poolChunkBytes = 16_384;

// Reusable instances. Each is removed from its variable while in use, so a reentrant call (from a getter of the
// message) creates its own, and an exception discards the instance.
let idleWriter: Writer | undefined;
let idlePooledWriter: Writer | undefined;
let idleReader: Reader | undefined;

/** Builds a codec from the generated functions. */
export function makeCodec<T extends object>(parts: Parts<T>): MessageCodec<T> {
  const { name, make, create, read, write, depthMax = depthMaxDefault } = parts;
  return {
    name,
    create: (fields) => (fields === undefined ? make() : create(fields)),
    write,
    encode(message) {
      const writer = idleWriter ?? new Writer();
      idleWriter = undefined;
      write(message, writer);
      const bytes = writer.finish();
      writer.reset();
      if (writer.capacity <= reusedWriterBytesMax) idleWriter = writer;
      return bytes;
    },
    encodePooled(message) {
      const writer = idlePooledWriter ?? new Writer({ chunkBytes: poolChunkBytes });
      idlePooledWriter = undefined;
      write(message, writer);
      // A chunk that has grown is not reused, so that a small result never keeps an oversized chunk alive.
      if (writer.capacity !== poolChunkBytes) return writer.finish();
      idlePooledWriter = writer;
      return writer.take();
    },
    decode(bytes, start = 0, end = bytes.length, messagesMax = anyNumberOfMessages, depth = depthMax) {
      if (!ArrayBuffer.isView(bytes)) throw notBytes(bytes);
      const reader = idleReader ?? new Reader();
      idleReader = undefined;
      reader.start(bytes, start, end, depth);
      reader.messagesLeft = Math.min(messagesMax, anyNumberOfMessages);
      const message = read(reader, make());
      reader.finish();
      idleReader = reader;
      return message;
    },
  };
}
