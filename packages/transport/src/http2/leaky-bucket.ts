/** A leaky bucket rate limiter. It holds `burst` events and drains `perSecond` of them each second. */
export class LeakyBucket {
  private readonly burst: number;
  private readonly perSecond: number;
  private level = 0;
  private lastMs = 0;

  constructor(options: { burst: number; perSecond: number }) {
    this.burst = options.burst;
    this.perSecond = options.perSecond;
  }

  /** Adds `weight` events. @returns true if the bucket now overflows. */
  addAndCheckOverflow(nowMs: number, weight = 1): boolean {
    const leaked = ((nowMs - this.lastMs) / 1000) * this.perSecond;
    this.lastMs = nowMs;
    this.level = Math.max(0, this.level - leaked) + weight;
    return this.level > this.burst;
  }

  /** Removes one event. */
  refund(): void {
    if (this.level >= 1) this.level--;
  }
}
