import type { MemberWorld } from "@quorate/testkit";
import { type Program, World } from "./world.js";

export type List = { items: string[]; restores: number };
export type ListWorld = World<string, number, List>;

type Variation = (state: List, name: string, world: MemberWorld) => Partial<Program<List>>;

/** Starts a cluster whose machine appends to a list, and throws after appending "throw". */
export async function startLists(vary: Variation = () => ({}), names = ["a", "b", "c"]): Promise<ListWorld> {
  const world = createLists(vary, names);
  await world.start(...names);
  await world.roles();
  return world;
}

export function createLists(vary: Variation = () => ({}), names = ["a", "b", "c"]): ListWorld {
  return new World({ names }, (name, world) => {
    const state: List = { items: [], restores: 0 };
    const { options, ports = {} } = vary(state, name, world);
    return { state, ports, options: { machine: listMachine(state), ...options } };
  });
}

export function listMachine(state: List) {
  return {
    apply(item: string): number {
      state.items.push(item);
      if (item === "throw") throw new RangeError("no");
      return state.items.length;
    },
    snapshot: () => state.items,
    restore(items: string[]): void {
      state.items = items;
      state.restores++;
    },
  };
}

export function readList(world: ListWorld, name: string): Promise<string[]> {
  const { replica, state } = world.get(name);
  return world.run(replica.read(() => [...state.items]));
}

/** Proposes `count` items, one after the other. */
export async function fill(world: ListWorld, name: string, count: number, item = "x"): Promise<void> {
  for (let done = 0; done < count; done++) await world.run(world.get(name).replica.propose(item));
}

/** As `fill`, with time for two snapshots. After them, only a snapshot brings an absent member up to date. */
export async function fillPastSnapshots(world: ListWorld, name: string, count: number): Promise<void> {
  for (const part of [Math.floor(count / 2), Math.ceil(count / 2)]) {
    const { replica } = world.get(name);
    const { appliedIndex } = replica.status();
    await fill(world, name, part);
    await world.cluster.until(() => world.get(replica.leader as string).replica.status().snapshotIndex > appliedIndex);
  }
}
