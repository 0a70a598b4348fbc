import type { Random } from "@quorate/common";

/** A member to which connections can be forwarded. */
export type Route = Readonly<{
  host: string;
  port: number;
  /** Routes with a lower value are preferred. Others are used only if none of those works. */
  priority: number;
  /** Share of the connections among those of one priority. */
  weight: number;
}>;

/** Chooses between members by the rules of SRV records (RFC 2782). */
export class RouteSelector {
  readonly #random: Random;
  #roundRobinIndex = 0;

  constructor({ random }: { random: Random }) {
    this.#random = random;
  }

  /** @returns undefined if there is no candidate. */
  choose(candidates: readonly Route[]): Route | undefined {
    const bestPriority = Math.min(...candidates.map(({ priority }) => priority));
    const routes = candidates.filter(({ priority }) => priority === bestPriority);
    const total = routes.reduce((sum, { weight }) => sum + weight, 0);
    if (total === 0) return routes[this.#roundRobinIndex++ % routes.length];
    let remainingWeight = this.#random.integer(1, total);
    return routes.find(({ weight }) => {
      remainingWeight -= weight;
      return remainingWeight <= 0;
    });
  }
}
