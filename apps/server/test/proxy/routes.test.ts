import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { type Route, RouteSelector } from "../../src/proxy/tcp/routes.js";

const route = (host: string, priority = 0, weight = 0): Route => ({ host, port: 1, priority, weight });

/** How often each one comes out of a number of choices. */
function counts(candidates: Route[], times: number): Record<string, number> {
  const routes = new RouteSelector({ random: new SimulatedRandom(1) });
  const found: Record<string, number> = {};
  for (let i = 0; i < times; i++) {
    const host = routes.choose(candidates)?.host ?? "none";
    found[host] = (found[host] ?? 0) + 1;
  }
  return found;
}

describe("RouteSelector", () => {
  it("takes turns without weights", () => {
    expect(counts([route("a"), route("b")], 10)).toEqual({ a: 5, b: 5 });
  });

  it("takes the lowest priority, and shares by weight", () => {
    const [first, second] = [route("a", 1, 3), route("b", 1, 1)];
    const routes = [route("c", 2, 1), first, second];
    const { a = 0, b = 0, c } = counts(routes, 4_000);
    expect(c).toBeUndefined();
    expect(a / b).toBeGreaterThan(2.5);
    expect(a / b).toBeLessThan(3.5);
  });
});
