import { assert, type Clock, type Timer } from "@quorate/common";

/**
 * A timer in a wheel. The wheel's list is intrusive: its links are fields of the entry, so adding allocates nothing.
 */
export interface WheelEntry {
  /** Monotonic milliseconds. Not changed while in a wheel. */
  expiresMs: number;
  /** The list links, which only the wheel may change. Outside a wheel they are undefined and `wheelSlot` is -1. */
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  wheelSlot: number;
  /** Runs once, no earlier than `expiresMs`. The entry is out of the wheel then. */
  onExpire(): void;
}

/**
 * A hashed timing wheel (Varghese and Lauck, 1987). Adding and removing take constant time, and one timer serves all
 * entries. An entry that is more than one revolution away stays in its slot until it is due.
 */
export class TimingWheel {
  private readonly clock: Clock;
  private readonly tickMs: number;
  private readonly slots: (WheelEntry | undefined)[];
  private size = 0;
  private tick = 0; // the last tick whose slot has been looked at
  private timer: Timer | undefined;
  /** The tick for which the timer is set. It sleeps through empty slots. */
  private timerTick = Number.POSITIVE_INFINITY;

  constructor(options: { tickMs: number; slots: number }, ports: { clock: Clock }) {
    this.clock = ports.clock;
    this.tickMs = options.tickMs;
    this.slots = new Array(options.slots).fill(undefined);
  }

  get entries(): number {
    return this.size;
  }

  add(entry: WheelEntry): void {
    assert(entry.wheelSlot < 0, "an entry is in one wheel at most");
    if (this.size === 0) this.tick = Math.floor(this.clock.monotonicMs() / this.tickMs);
    const due = Math.max(Math.ceil(entry.expiresMs / this.tickMs), this.tick + 1);
    const slot = due % this.slots.length;
    const first = this.slots[slot];
    entry.wheelSlot = slot;
    entry.wheelNext = first;
    entry.wheelPrevious = undefined;
    if (first !== undefined) first.wheelPrevious = entry;
    this.slots[slot] = entry;
    this.size++;
    this.wakeAt(Math.min(due, this.tick + this.slots.length));
  }

  /** Takes an entry out. Does nothing when it is not in. */
  remove(entry: WheelEntry): void {
    if (entry.wheelSlot < 0) return;
    const { wheelNext: next, wheelPrevious: previous } = entry;
    if (next !== undefined) next.wheelPrevious = previous;
    if (previous !== undefined) previous.wheelNext = next;
    else this.slots[entry.wheelSlot] = next;
    entry.wheelSlot = -1;
    entry.wheelNext = undefined;
    entry.wheelPrevious = undefined;
    this.size--;
  }

  /** Stops the timer and forgets all entries without running them. */
  close(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.timerTick = Number.POSITIVE_INFINITY;
    for (let slot = 0; slot < this.slots.length; slot++) {
      for (let entry = this.slots[slot]; entry !== undefined; entry = this.slots[slot]) this.remove(entry);
    }
  }

  private wakeAt(tick: number): void {
    if (tick >= this.timerTick) return;
    this.timer?.cancel();
    this.timerTick = tick;
    this.timer = this.clock.after(Math.max(1, Math.ceil(tick * this.tickMs - this.clock.monotonicMs())), this.advance);
  }

  private readonly advance = (): void => {
    this.timer = undefined;
    this.timerTick = Number.POSITIVE_INFINITY;
    const nowMs = this.clock.monotonicMs();
    const now = Math.floor(nowMs / this.tickMs);
    // `now` and `last` are ticks. After a long delay, one revolution covers every slot.
    const last = Math.min(now, this.tick + this.slots.length);
    const due: WheelEntry[] = [];
    for (let tick = this.tick + 1; tick <= last; tick++) {
      for (let entry = this.slots[tick % this.slots.length]; entry !== undefined; entry = entry.wheelNext) {
        if (entry.expiresMs <= nowMs) due.push(entry);
      }
    }
    this.tick = now;
    due.reverse().sort((a, b) => a.expiresMs - b.expiresMs); // Ties keep their insertion order.
    for (const entry of due) this.remove(entry);
    for (const entry of due) entry.onExpire();
    if (this.size === 0) return;
    let next = this.tick + 1;
    while (this.slots[next % this.slots.length] === undefined) next++;
    this.wakeAt(next);
  };
}
