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
export class Routes {
  readonly #random: Random;
  #turn = 0;

  constructor({ random }: { random: Random }) {
    this.#random = random;
  }

  /** @returns undefined if there is no candidate. */
  choose(candidates: readonly Route[]): Route | undefined {
    const first = Math.min(...candidates.map(({ priority }) => priority));
    const routes = candidates.filter(({ priority }) => priority === first);
    const total = routes.reduce((sum, { weight }) => sum + weight, 0);
    if (total === 0) return routes[this.#turn++ % routes.length];
    let left = this.#random.integer(1, total);
    return routes.find(({ weight }) => {
      left -= weight;
      return left <= 0;
    });
  }
}
