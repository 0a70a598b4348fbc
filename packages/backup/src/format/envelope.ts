// The container of every object: a header, then frames that are compressed and sealed one by one.
// contributing/backup-format.md has the layout.
import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { constants, zstdCompress, zstdDecompress, zstdDecompressSync } from "node:zlib";
import { ArchiveError, corrupt } from "../archive-error.js";
import { freeBuffer } from "../free-buffer.js";
import { ChunkReader, type Chunks } from "./chunk-reader.js";
import { type ArchiveKey, keyIdBytes } from "./key.js";
import { formatVersion } from "./names.js";

const magic = Buffer.from("QRBK");
const keyIdAt = magic.length + 2;
const saltAt = keyIdAt + keyIdBytes;
const headerBytes = saltAt + 32;
const tagBytes = 16;
/** The bit of a frame's length field that marks the last frame. */
const lastFlag = 0x8000_0000;
export const frameBytes = 1 << 20;
/** Compression adds a little to data that it cannot shrink. */
const storedFrameBytesMax = frameBytes + (frameBytes >> 4);

/** Turns content into the bytes of the object `name`, in bounded memory. */
export async function* seal(name: string, content: Chunks, key: ArchiveKey | undefined): AsyncGenerator<Uint8Array> {
  const header = Buffer.concat([
    magic,
    Uint8Array.of(formatVersion, key === undefined ? 0 : 1),
    key?.id ?? new Uint8Array(keyIdBytes),
    randomBytes(headerBytes - saltAt),
  ]);
  yield header;
  const sealer = new FrameSealer(name, header, key);
  const reader = new ChunkReader(content);
  try {
    for (let isLast = false; !isLast;) {
      const plain = await reader.borrow(frameBytes);
      isLast = plain.length < frameBytes;
      // The generators that pass a chunk on refer to it until the next one arrives. If that were the whole frame, it
      // would reach the old generation meanwhile, where V8 lets tens of megabytes accumulate.
      const parts = await sealFrame(sealer, plain, isLast);
      while (parts.length > 0) yield parts.shift() as Buffer;
    }
  } finally {
    await reader.close();
  }
}

/**
 * The content of an object. Each piece is authenticated before it is yielded, but only the end of
 * the iteration shows that the object is complete. The caller owns the memory of each piece.
 * @throws ArchiveError.
 */
export async function* unseal(name: string, stored: Chunks, key: ArchiveKey | undefined): AsyncGenerator<Uint8Array> {
  const reader = new ChunkReader(stored);
  const take = async (bytes: number, how: "read" | "borrow" = "read"): Promise<Buffer> => {
    const read = await reader[how](bytes);
    if (read.length < bytes) throw corrupt(name, "it is truncated");
    return read;
  };
  try {
    const header = await take(headerBytes);
    const matchingKey =
      key?.legacy !== undefined && header.subarray(keyIdAt, saltAt).equals(key.legacy.id) ? key.legacy : key;
    checkHeader(name, header, matchingKey);
    const sealer = new FrameSealer(name, header, matchingKey);
    for (let isLast = false; !isLast;) {
      const frameHeader = await take(4);
      isLast = frameHeader.readUInt32BE() >= lastFlag;
      const length = frameHeader.readUInt32BE() % lastFlag;
      if (length > storedFrameBytesMax) throw corrupt(name, "a frame has an impossible length");
      const frame = await take(length + tagBytes, "borrow");
      const compressed = sealer.open(frameHeader, frame.subarray(0, length), frame.subarray(length));
      if (compressed === undefined) throw corrupt(name, "its checksum does not match its content and name");
      const plain = await decompress(compressed).catch((error) => {
        throw corrupt(name, "a frame cannot be decompressed", error);
      });
      // Without a key, `compressed` is a view of the stored bytes, and must not be freed.
      if (matchingKey !== undefined) freeBuffer(compressed);
      yield plain;
    }
    if ((await reader.read(1)).length > 0) throw corrupt(name, "it has data after its end");
  } finally {
    await reader.close();
  }
}

/** @returns the header, the body and the tag of a frame. */
async function sealFrame(sealer: FrameSealer, plain: Buffer, isLast: boolean): Promise<Buffer[]> {
  const compressed = await compress(plain);
  const frameHeader = Buffer.alloc(4);
  frameHeader.writeUInt32BE(compressed.length + (isLast ? lastFlag : 0));
  const [body, tag] = sealer.seal(frameHeader, compressed);
  if (body !== compressed) freeBuffer(compressed);
  return [frameHeader, body, tag];
}

type Compressed = Readonly<{ buffer: Buffer; engine: { _outBuffer: Buffer } }>;

async function compress(plain: Buffer): Promise<Buffer> {
  // Each chunk of output waits for a turn of the event loop, so one chunk has to hold the frame.
  const chunkSize = plain.length + (plain.length >> 6) + 1024;
  const options = { chunkSize, params: { [constants.ZSTD_c_compressionLevel]: 1 }, info: true };
  const { buffer, engine } = (await promisify(zstdCompress)(plain, options)) as unknown as Compressed;
  // The compressor would keep its buffers until the next full garbage collection.
  const compressed = Buffer.from(buffer);
  for (const kept of [buffer, engine._outBuffer]) freeBuffer(kept);
  return compressed;
}

/** A small frame, as nearly every segment has, takes less time than a trip to the thread pool. */
async function decompress(frame: Buffer): Promise<Buffer> {
  if (frame.length <= 65_536) return zstdDecompressSync(frame, { chunkSize: 1 << 17, maxOutputLength: frameBytes });
  return promisify(zstdDecompress)(frame, { chunkSize: frameBytes + 1, maxOutputLength: frameBytes });
}

function checkHeader(object: string, header: Buffer, key: ArchiveKey | undefined): void {
  const version = header.readUInt8(magic.length);
  const cipher = header.readUInt8(magic.length + 1);
  const hasMagic = header.subarray(0, magic.length).equals(magic);
  if (hasMagic && version > formatVersion) throw new ArchiveError({ code: "archive/newer-format", object, version });
  if (!hasMagic || version !== formatVersion || cipher > 1) throw corrupt(object, "its header is invalid");
  if (key === undefined) {
    if (cipher === 1) throw new ArchiveError({ code: "archive/key-needed", object });
    return;
  }
  // Accepting plain objects would let anyone who can write to the target bypass authentication.
  if (cipher === 0) throw new ArchiveError({ code: "archive/not-encrypted", object });
  if (!header.subarray(keyIdAt, saltAt).equals(key.id)) throw new ArchiveError({ code: "archive/wrong-key", object });
}

/** Binds each frame to the object's name and header, to its position, and to whether it is the last. */
class FrameSealer {
  /** The digest of the object's header and name. */
  readonly #context: Buffer;
  readonly #key: Buffer | undefined;
  /** The number of frames so far, which is the next nonce. */
  #count = 0;

  constructor(name: string, header: Buffer, key: ArchiveKey | undefined) {
    this.#context = createHash("sha256").update(header).update(name).digest();
    // The header's random salt gives each object its own key, so a counter is a safe nonce.
    this.#key = key && Buffer.from(hkdfSync("sha256", key.secret, this.#context, "quorate backup object", 32));
  }

  seal(frameHeader: Buffer, data: Buffer): [body: Buffer, tag: Buffer] {
    const nonce = this.#nextNonce();
    if (this.#key === undefined) return [data, this.#checksum(nonce, frameHeader, data)];
    const cipher = createCipheriv("aes-256-gcm", this.#key, nonce).setAAD(frameHeader);
    const ciphertext = cipher.update(data);
    cipher.final();
    return [ciphertext, cipher.getAuthTag()];
  }

  /** @returns undefined when the tag does not match. */
  open(frameHeader: Buffer, ciphertext: Buffer, tag: Buffer): Buffer | undefined {
    const nonce = this.#nextNonce();
    if (this.#key === undefined)
      return this.#checksum(nonce, frameHeader, ciphertext).equals(tag) ? ciphertext : undefined;
    const decipher = createDecipheriv("aes-256-gcm", this.#key, nonce).setAAD(frameHeader).setAuthTag(tag);
    const data = decipher.update(ciphertext);
    try {
      decipher.final();
    } catch {
      return undefined; // GCM reports a wrong tag only by throwing
    }
    return data;
  }

  #nextNonce(): Buffer {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32BE(this.#count++, 8);
    return nonce;
  }

  #checksum(nonce: Buffer, frameHeader: Buffer, ciphertext: Buffer): Buffer {
    return createHash("sha256")
      .update(this.#context)
      .update(nonce)
      .update(frameHeader)
      .update(ciphertext)
      .digest()
      .subarray(0, tagBytes);
  }
}
