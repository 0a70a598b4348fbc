import type { Clock, Timer } from "@quorate/common";
import { cgroupsOf, type ReadText } from "@quorate/common/internal";
import type { CpuLimit } from "@quorate/core/contract";
import { pollText } from "./poll-text.js";

type Quota = Readonly<{ directory: string; millicores: number; periodMs: number }>;
/** `throttledMs` is the total length of the periods in which the quota has run out. */
type Sample = Readonly<{ atMs: number; throttledMs: number }>;

const sampleEveryMs = 500;
const windowMs = 60_000;
const throttledShareMin = 0.25;

/** Watches the CPU quotas of this process's cgroups, which can change at any time. */
export function watchCpuLimit(clock: Clock, read: ReadText = pollText): CpuLimit & Timer {
  return new CgroupCpuLimit(clock, read);
}

function quotasOf(groups: ReturnType<typeof cgroupsOf>, read: ReadText): Quota[] {
  const quotas: Quota[] = [];
  for (const { directory, isV2 } of groups) {
    const text = read(`${directory}/${isV2 ? "cpu.max" : "cpu.cfs_quota_us"}`) ?? "";
    const quotaUs = Number.parseInt(text, 10);
    if (!(quotaUs > 0)) continue;
    const periodUs = Number(isV2 ? text.split(" ")[1] : read(`${directory}/cpu.cfs_period_us`));
    if (periodUs > 0)
      quotas.push({ directory, millicores: Math.round((1000 * quotaUs) / periodUs), periodMs: periodUs / 1000 });
  }
  return quotas;
}

class CgroupCpuLimit implements CpuLimit, Timer {
  millicores = 0;
  isThrottled = false;
  readonly #groups: ReturnType<typeof cgroupsOf>;
  readonly #clock: Clock;
  readonly #read: ReadText;
  readonly #samples: Sample[] = [];
  #sampledGroupsKey = "";
  #timer: Timer | undefined;

  constructor(clock: Clock, read: ReadText) {
    this.#groups = cgroupsOf("cpu", read);
    this.#clock = clock;
    this.#read = read;
    this.#sample();
  }

  throttledShare(): number {
    return shareBetween(this.#samples[0], this.#samples.at(-1));
  }

  cancel(): void {
    this.#timer?.cancel();
  }

  #sample(): void {
    this.#timer = this.#clock.after(sampleEveryMs, () => this.#sample(), "coarse");
    this.isThrottled = false;
    const quotas = quotasOf(this.#groups, this.#read);
    this.millicores = quotas.length === 0 ? 0 : Math.min(...quotas.map(({ millicores }) => millicores));
    // Totals of different groups or periods cannot be compared.
    const sampledGroupsKey = quotas.map(({ directory, periodMs }) => `${directory} ${periodMs}`).join();
    if (sampledGroupsKey !== this.#sampledGroupsKey) this.#samples.length = 0;
    this.#sampledGroupsKey = sampledGroupsKey;
    const sample = { atMs: this.#clock.monotonicMs(), throttledMs: 0 };
    for (const { directory, periodMs } of quotas) {
      const periods = /^nr_throttled (\d+)/m.exec(this.#read(`${directory}/cpu.stat`) ?? "")?.[1];
      if (periods === undefined) return;
      sample.throttledMs += Number(periods) * periodMs;
    }
    this.isThrottled = shareBetween(this.#samples.at(-1), sample) >= throttledShareMin;
    this.#samples.push(sample);
    while ((this.#samples[0] as Sample).atMs < sample.atMs - windowMs) this.#samples.shift();
  }
}

function shareBetween(first: Sample | undefined, last: Sample | undefined): number {
  if (first === undefined || last === undefined || last.atMs <= first.atMs) return 0;
  return Math.min(1, (last.throttledMs - first.throttledMs) / (last.atMs - first.atMs));
}
