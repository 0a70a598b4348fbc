import zlib from "node:zlib";

/**
 * Compresses or decompresses one whole frame. zstd uses all of `target` as scratch space, also the part after
 * the result, so it must hold nothing else. @returns the length of the result.
 */
type Codec = (source: Uint8Array, target: Uint8Array) => number;

/** The internals of a zlib stream. They keep a zstd context between frames, which the public functions create for each. */
type StreamInternals = Readonly<{
  _handle: { writeSync(...parameters: [number, Uint8Array, number, number, Uint8Array, number, number]): void };
  _writeState: Uint32Array;
}>;

let codecs: Readonly<{ compress: Codec; decompress: Codec }> | undefined;

/** The buffer size that `compress` needs for any input of this length. */
export function compressedBytesMax(bytes: number): number {
  return bytes + (bytes >>> 7) + 1024;
}

/** Overwrites all of `target`, whose length is `compressedBytesMax`. @returns the compressed length. */
export function compress(source: Uint8Array, target: Uint8Array): number {
  codecs ??= openCodecs();
  return codecs.compress(source, target);
}

/** Decompresses a frame whose checksum has been verified into `target`, which has exactly the original length. */
export function decompress(source: Uint8Array, target: Uint8Array): void {
  codecs ??= openCodecs();
  codecs.decompress(source, target);
}

/** Call it after a wrong result. A context that has failed, or has stopped within a frame, would fail all later frames. */
export function resetContexts(): void {
  codecs = undefined;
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
  return (source, target) => {
    state[0] = target.length;
    handle.writeSync(zlib.constants.ZSTD_e_end, source, 0, source.length, target, 0, target.length);
    return target.length - (state[0] as number);
  };
}

function copying(run: (source: Uint8Array) => Uint8Array): Codec {
  return (source, target) => {
    const result = run(source);
    target.set(result);
    return result.length;
  };
}

function roundTrips(tried: NonNullable<typeof codecs>, word: string): boolean {
  const sample = Buffer.from(word.repeat(100));
  const [frame, back] = [Buffer.alloc(compressedBytesMax(sample.length)), Buffer.alloc(sample.length)];
  const length = tried.compress(sample, frame);
  return tried.decompress(frame.subarray(0, length), back) === sample.length && back.equals(sample);
}
