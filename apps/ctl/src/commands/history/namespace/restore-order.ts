// The garbage collector deletes an object whose owner it does not find, so owners are restored before their dependents.
import type { ObjectFacts, Owner } from "./object-facts.js";

export type OrderedObject = {
  readonly resource: string;
  readonly name: string;
  readonly createRevision: bigint;
  /** Undefined if the value is encrypted. */
  readonly facts: ObjectFacts | undefined;
};

export type Placed<T> = { readonly object: T; readonly owners: readonly T[] };

/** Divides objects into stages, so that each comes in a later stage than those of its owners that are among them. */
export function stagesOf<T extends OrderedObject>(objects: readonly T[]): Placed<T>[][] {
  const byUid = new Map(objects.flatMap((object) => (object.facts?.uid ? [[object.facts.uid, object] as const] : [])));
  const byName = Map.groupBy(objects, ({ name }) => name);
  const find = (owner: Owner): T[] => {
    const known = byUid.get(owner.uid);
    return known === undefined ? (byName.get(owner.name) ?? []).filter((one) => mayBe(one, owner)) : [known];
  };
  const oldestFirst = objects.toSorted((one, other) => Number(one.createRevision - other.createRevision));
  const placed = oldestFirst.map((object) => ({ object, owners: object.facts?.owners.flatMap(find) ?? [] }));
  const depths = leastDepths(oldestFirst);
  const depthOf = (object: T) => depths.get(object) as number;
  const waiting = new Set(objects);
  for (let rest = placed; rest.length > 0; rest = rest.filter(({ object }) => waiting.has(object))) {
    const ready = rest.filter(({ owners }) => !owners.some((owner) => waiting.has(owner)));
    // Objects that own each other have no right order.
    for (const { object, owners } of ready.length > 0 ? ready : rest) {
      depths.set(object, Math.max(depthOf(object), ...owners.map((owner) => depthOf(owner) + 1)));
      waiting.delete(object);
    }
  }
  const stages = Map.groupBy(placed, ({ object }) => depthOf(object));
  return [...stages].sort(([one], [other]) => one - other).map(([, stage]) => stage);
}

/**
 * The owners of an encrypted object are unknown, but an owner is nearly always older than its dependents. So encrypted
 * objects follow all others in the order of their creation. Neighbours of one resource share a stage, because one watch
 * delivers them in order.
 */
function leastDepths<T extends OrderedObject>(oldestFirst: readonly T[]): Map<T, number> {
  const depths = new Map<T, number>();
  let [depth, resource] = [0, ""];
  for (const object of oldestFirst) {
    if (object.facts === undefined && object.resource !== resource) {
      // No chain of owners that begins earlier can be longer than this.
      [depth, resource] = [depth + oldestFirst.length, object.resource];
    }
    depths.set(object, object.facts === undefined ? depth : 0);
  }
  return depths;
}

/** Without a UID to compare, the plural in the key must fit the owner's kind, as "policies" fits "Policy". */
function mayBe({ resource, facts }: OrderedObject, { kind, uid }: Owner): boolean {
  if (facts !== undefined && uid !== "") return false;
  return resource.split("/").some((part) => part.startsWith(kind.toLowerCase().slice(0, -1)));
}
