import { randomBytes } from "node:crypto";
import { type Member, post } from "./etcd-members.ts";

export type Latencies = Readonly<{ requests: number; failed: number; p50Ms: number; p99Ms: number; longestMs: number }>;

const requestEveryMs = 20;
const keys = 1000;

/** Sends puts and linearizable gets to members in turn, at a fixed rate, so that a slow request holds up no other. */
export class SteadyLoad {
  readonly #timer: NodeJS.Timeout;
  readonly #requests: Promise<Readonly<{ ms: number; isFailed: boolean }>>[] = [];

  constructor(members: readonly Member[]) {
    let turn = 0;
    this.#timer = setInterval(() => {
      const member = members[Math.floor(++turn / 2) % members.length] as Member;
      const key = btoa(`/load/${Math.floor(turn / 2) % keys}`);
      const beganMs = performance.now();
      const request =
        turn % 2 === 0
          ? post(member, "kv/put", { key, value: randomBytes(1000).toString("base64") })
          : post(member, "kv/range", { key });
      const end = (isFailed: boolean) => () => ({ ms: performance.now() - beganMs, isFailed });
      this.#requests.push(request.then(end(false), end(true)));
    }, requestEveryMs);
  }

  /** The latencies of the requests that were sent since the previous call, failed ones included. */
  async take(): Promise<Latencies> {
    const outcomes = await Promise.all(this.#requests.splice(0));
    const sorted = outcomes.map(({ ms }) => ms).sort((a, b) => a - b);
    const at = (share: number): number => Number((sorted[Math.ceil(share * sorted.length) - 1] ?? 0).toFixed(1));
    const failed = outcomes.filter(({ isFailed }) => isFailed).length;
    return { requests: sorted.length, failed, p50Ms: at(0.5), p99Ms: at(0.99), longestMs: at(1) };
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
