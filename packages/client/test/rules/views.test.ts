import { RangeRequest } from "@quorate/proto";
import { type LiveView, prefix } from "../../src/index.js";
import type { FakeStore } from "../fake/fake-store.js";
import { ignoreFailure, search, textOf } from "./faulty-world.js";

function contentOf(store: FakeStore, revision: bigint): string | undefined {
  if (revision > store.revision) return undefined;
  const uncompacted = Object.assign(store.copy(), { compactRevision: 0n });
  const range = RangeRequest.create({ key: Buffer.from("app/"), rangeEnd: Buffer.from("app0"), revision });
  return uncompacted
    .range(range)
    .kvs.map(({ key, value }) => [textOf(key), textOf(value)])
    .join();
}

search(
  "a view always equals a state of the store, and the current one in the end",
  ["a change", "a new list"],
  async (world) => {
    const { simulation } = world;
    const stores = new Set([simulation.store]);
    const views: LiveView<string, string>[] = [];
    const open = async () => {
      const view = await world.addHost().client.text.view(prefix("app/"), { pageSize: 2 });
      views.push(view);
      const check = (situation: string) => {
        world.count(situation);
        // A paused process may still be reading what the cluster sent before a restore.
        const hasExisted = [...stores.add(simulation.store)].some(
          (store) => contentOf(store, view.revision) === [...view].join(),
        );
        world.check(hasExisted, `the store never had ${[...view]} at revision ${view.revision}`);
      };
      view.on("change", () => check("a change"));
      view.on("connected", () => check("a new list"));
    };
    let serial = 0;

    await Promise.all([open().catch(ignoreFailure), open().catch(ignoreFailure)]);
    await world.runFaults(() => {
      stores.add(simulation.store);
      for (const name of "abcde") {
        const key = Buffer.from(`app/${name}`);
        const action = world.pick(["put", "delete", "none"]);
        if (action === "put") simulation.store.put({ key, value: Buffer.from(`${++serial}`) });
        if (action === "delete") simulation.store.deleteRange({ key });
      }
    });

    await world.settle();
    const expected = contentOf(simulation.store, simulation.store.revision);
    for (const view of views)
      world.check(view.isConnected && [...view].join() === expected, `a view stays at ${[...view]}, not ${expected}`);
  },
);
