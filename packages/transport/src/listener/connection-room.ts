/** A room as plain data, which can be posted to other threads: theirs is then the same one. */
export type RoomSize = Readonly<{
  /** Connections that may be open at once. */
  max: number;
  /** Connections that each listener may have in addition, whatever the others have. Default 0. */
  reserved?: number;
  /** Where the limit comes from, in words for people. */
  origin?: string | undefined;
  /** One number, in memory that threads can share: how many are open. */
  taken?: Int32Array;
}>;

/** How many connections may be open at once. Listeners that have the same one share the room. */
export class ConnectionRoom {
  readonly size: RoomSize & Required<Omit<RoomSize, "reserved">>;

  constructor({
    max,
    reserved = 0,
    origin,
    taken = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
  }: RoomSize) {
    this.size = { max, reserved, origin, taken };
  }

  /** @returns false when there is no room. After true, `leave` is called once. */
  enter(): boolean {
    const { max, taken } = this.size;
    if (Atomics.add(taken, 0, 1) < max) return true;
    this.leave();
    return false;
  }

  leave(): void {
    Atomics.sub(this.size.taken, 0, 1);
  }

  /** The limit in words. */
  get refusal(): string {
    const { max, reserved = 0, origin } = this.size;
    return `too many connections: no more than ${max + reserved} may be open${origin === undefined ? "" : ` (${origin})`}`;
  }
}
