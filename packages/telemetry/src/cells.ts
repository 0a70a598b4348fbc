/** The value of one counter series. Hot paths keep a reference to the cell, so that counting is a single addition. */
export class CounterCell {
  #value = 0;

  get value(): number {
    return this.#value;
  }

  /** @param amount zero or more: a counter never goes back. */
  add(amount = 1): void {
    this.#value += amount;
  }

  /** Returns the value and resets it to zero. */
  take(): number {
    const value = this.#value;
    this.#value = 0;
    return value;
  }
}

/** One series of a gauge. */
export class GaugeCell {
  #value = 0;

  get value(): number {
    return this.#value;
  }

  set(value: number): void {
    this.#value = value;
  }

  /** @param amount negative to go down. */
  add(amount: number): void {
    this.#value += amount;
  }
}

/** A histogram's observations as plain data. The bucket `counts` are not cumulative. */
export type HistogramData = Readonly<{ counts: Float64Array; sum: number; count: number }>;

/** One series of a histogram. */
export class HistogramCell {
  readonly #bounds: readonly number[];
  readonly #counts: Float64Array;
  #sum = 0;
  #count = 0;

  /** @param bounds the upper bounds of the buckets, ascending and without +Inf. */
  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length);
  }

  get sum(): number {
    return this.#sum;
  }

  get count(): number {
    return this.#count;
  }

  /** Searches linearly, because most durations fall into the lowest buckets. */
  observe(value: number): void {
    this.#sum += value;
    this.#count += 1;
    const bounds = this.#bounds;
    for (let i = 0; i < bounds.length; i++) {
      if (value <= (bounds[i] as number)) {
        this.#counts[i] = (this.#counts[i] as number) + 1;
        return;
      }
    }
  }

  /** Returns the observations and resets the histogram. */
  take(): HistogramData {
    const observed = { counts: this.#counts.slice(), sum: this.#sum, count: this.#count };
    this.#counts.fill(0);
    this.#sum = 0;
    this.#count = 0;
    return observed;
  }

  /** Adds what a histogram with the same bounds has observed. */
  addAll({ counts, sum, count }: HistogramData): void {
    for (let i = 0; i < counts.length; i++) this.#counts[i] = (this.#counts[i] as number) + (counts[i] as number);
    this.#sum += sum;
    this.#count += count;
  }

  /** How many values were at most `bounds[i]`, for each bound in turn. */
  cumulative(): readonly number[] {
    let sum = 0;
    return Array.from(this.#counts, (count) => {
      sum += count;
      return sum;
    });
  }
}
