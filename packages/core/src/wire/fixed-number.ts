// Big-endian integers of a fixed width. Creating a `DataView` for one takes V8 many times as long as these loops.

/** Writes a safe integer that is not negative into `bytes[start, end)`. */
export function writeFixed(bytes: Uint8Array, start: number, end: number, value: number): void {
  let rest = value;
  for (let at = end - 1; at >= start; at--) {
    bytes[at] = rest & 0xff;
    rest = Math.floor(rest / 256);
  }
}

/** Reads what `writeFixed` wrote. */
export function readFixed(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) value = value * 256 + (bytes[at] as number);
  return value;
}
