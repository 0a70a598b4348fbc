/**
 * Frees the memory behind a buffer, which nothing may use any more. Buffers that outlive a request or a trip to the
 * thread pool reach the old generation, where the garbage collector lets tens of megabytes of them accumulate.
 */
export function freeBuffer({ buffer }: Uint8Array): void {
  // A small buffer is part of Node's pool.
  if (buffer.byteLength > 2 * Buffer.poolSize) (buffer as ArrayBuffer).transfer(0);
}
