/** A connection limit as plain data. Other threads that construct a `ConnectionRoom` from it share the same counter. */
export type RoomSize = Readonly<{
  /** Connections that may be open at once. */
  max: number;
  /** Additional connections that each listener may have regardless of the others. Default 0. */
  reserved?: number;
  /** Explains the source of the limit in error messages. */
  origin?: string | undefined;
  /** The number of open connections, as one element in shared memory. */
  taken?: Int32Array;
}>;

/** A limit on open connections that several listeners and threads can share. It works as a counting semaphore. */
export class ConnectionRoom {
  readonly size: RoomSize & Required<Omit<RoomSize, "reserved">>;

  constructor({
    max,
    reserved = 0,
    origin,
    taken: openCount = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
  }: RoomSize) {
    this.size = { max, reserved, origin, taken: openCount };
  }

  /** Takes a slot. @returns false at the limit. After true, the caller must call `leave` once. */
  enter(): boolean {
    const { max, taken: openCount } = this.size;
    if (Atomics.add(openCount, 0, 1) < max) return true;
    this.leave();
    return false;
  }

  leave(): void {
    Atomics.sub(this.size.taken, 0, 1);
  }

  /** The error message for a connection that exceeds the limit. */
  get refusal(): string {
    const { max, reserved = 0, origin } = this.size;
    return `too many connections: no more than ${max + reserved} may be open${origin === undefined ? "" : ` (${origin})`}`;
  }
}
