// The garbage collector deletes an object whose owner it does not find, so owners are restored before their dependents.
import type { ObjectFacts, Owner } from "./object-facts.js";

export type OrderedObject = {
  readonly resource: string;
  readonly name: string;
  /** Undefined if the value is encrypted. */
  readonly facts: ObjectFacts | undefined;
};

export type Placed<T> = { readonly object: T; readonly owners: readonly T[] };

/**
 * The owners of an encrypted object are unknown, so it takes its place from the resources that usually own each other.
 * Custom resources come before all of these, and other resources after them.
 */
const usualOrder = [
  ["cronjobs", "daemonsets", "deployments", "serviceaccounts", "services/specs", "statefulsets"],
  ["controllers", "jobs", "replicasets"],
  ["pods"],
];

/** Divides objects into stages, so that each comes in a later stage than those of its owners that are among them. */
export function stagesOf<T extends OrderedObject>(objects: readonly T[]): Placed<T>[][] {
  const byUid = new Map(objects.flatMap((object) => (object.facts?.uid ? [[object.facts.uid, object] as const] : [])));
  const byName = Map.groupBy(objects, ({ name }) => name);
  const find = (owner: Owner): T[] => {
    const known = byUid.get(owner.uid);
    return known === undefined ? (byName.get(owner.name) ?? []).filter((one) => mayBe(one, owner)) : [known];
  };
  const placed = objects.map((object) => ({ object, owners: object.facts?.owners.flatMap(find) ?? [] }));
  // No chain of owners is longer than the number of objects, so each usual stage follows all chains that begin earlier.
  const depths = new Map(objects.map((object) => [object, object.facts ? 0 : usualStage(object) * objects.length]));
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

function usualStage({ resource }: OrderedObject): number {
  if (resource.includes(".")) return 1;
  const at = usualOrder.findIndex((resources) => resources.includes(resource));
  return 2 + (at < 0 ? usualOrder.length : at);
}

/** Without a UID to compare, the plural in the key must fit the owner's kind, as "policies" fits "Policy". */
function mayBe({ resource, facts }: OrderedObject, { kind, uid }: Owner): boolean {
  if (facts !== undefined && uid !== "") return false;
  return resource.split("/").some((part) => part.startsWith(kind.toLowerCase().slice(0, -1)));
}
