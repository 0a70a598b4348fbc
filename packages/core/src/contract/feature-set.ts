import { assert } from "@quorate/common";
import type { Feature } from "./feature.js";
import type { Route } from "./rpc.js";

/**
 * Calls a hook of all features (the modules on top of the core, such as maintenance), and finds the route of an RPC.
 */
export class FeatureSet {
  readonly #features: readonly Feature[];
  readonly #routes: ReadonlyMap<string, Route>;

  constructor(features: readonly Feature[]) {
    const routes = features.flatMap((feature) => Object.values(feature.routes));
    this.#features = features;
    this.#routes = new Map(routes.map((route) => [route.path, route]));
    assert(this.#routes.size === routes.length, "an RPC has one handler");
  }

  routeOf(path: string): Route {
    const route = this.#routes.get(path);
    assert(route !== undefined, "a front sends only the RPCs of the member's features");
    return route;
  }

  start(): void {
    for (const feature of this.#features) feature.start();
  }

  upToDate(): void {
    for (const feature of this.#features) feature.upToDate?.();
  }

  applied(): void {
    for (const feature of this.#features) feature.applied?.();
  }

  prepareStop(): void {
    for (const feature of this.#features) feature.prepareStop?.();
  }

  async drain(): Promise<void> {
    for (const feature of this.#features) await feature.drain?.();
  }

  stop(): void {
    for (const feature of this.#features) feature.stop?.();
  }
}
