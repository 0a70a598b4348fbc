import zlib from "node:zlib";

/** Compresses or decompresses one whole frame. @returns the bytes written to `target` from `at` on. */
type Codec = (source: Uint8Array, target: Uint8Array, at: number) => number;

/** The internals of a zlib stream. They keep a zstd context between frames, which the public functions create for each. */
type StreamInternals = Readonly<{
  _handle: { writeSync(...parameters: [number, Uint8Array, number, number, Uint8Array, number, number]): void };
  _writeState: Uint32Array;
}>;

let codecs: Readonly<{ compress: Codec; decompress: Codec }> | undefined;

/** The room that `compress` needs for so many bytes, whatever they are. */
export function compressedBytesMax(bytes: number): number {
  return bytes + (bytes >>> 7) + 1024;
}

/** Compresses into `target`, which has `compressedBytesMax` from `at` on. @returns the compressed length. */
export function compress(source: Uint8Array, target: Uint8Array, at: number): number {
  codecs ??= openCodecs();
  return codecs.compress(source, target, at);
}

/** Decompresses a frame whose checksum has been verified. @returns its length. */
export function decompress(source: Uint8Array, target: Uint8Array, at: number): number {
  codecs ??= openCodecs();
  return codecs.decompress(source, target, at);
}

/** A reused context takes a third of the CPU time. A Node whose internals differ gets the public functions. */
function openCodecs(): NonNullable<typeof codecs> {
  const options = { params: { [zlib.constants.ZSTD_c_compressionLevel]: 1 } };
  try {
    const reusing = {
      compress: reusingContext(zlib.createZstdCompress(options)),
      decompress: reusingContext(zlib.createZstdDecompress()),
    };
    if (roundTrips(reusing, "first") && roundTrips(reusing, "second")) return reusing;
  } catch {
    // The public functions follow.
  }
  return {
    compress: copying((source) => zlib.zstdCompressSync(source, options)),
    decompress: copying((source) => zlib.zstdDecompressSync(source)),
  };
}

function reusingContext(stream: NodeJS.EventEmitter): Codec {
  stream.on("error", () => {}); // Callers notice a failure by the length.
  const { _handle: handle, _writeState: state } = stream as unknown as StreamInternals;
  return (source, target, at) => {
    const room = target.length - at;
    state[0] = room;
    handle.writeSync(zlib.constants.ZSTD_e_end, source, 0, source.length, target, at, room);
    return room - (state[0] as number);
  };
}

function copying(run: (source: Uint8Array) => Uint8Array): Codec {
  return (source, target, at) => {
    const result = run(source);
    target.set(result, at);
    return result.length;
  };
}

function roundTrips(tried: NonNullable<typeof codecs>, word: string): boolean {
  const sample = Buffer.from(word.repeat(100));
  const [frame, back] = [Buffer.alloc(compressedBytesMax(sample.length)), Buffer.alloc(sample.length)];
  const length = tried.compress(sample, frame, 0);
  return tried.decompress(frame.subarray(0, length), back, 0) === sample.length && back.equals(sample);
}
