// What JSON loses of arrays and plain objects: undefined properties, shared objects, null prototypes, and whether an
// object is frozen. It is described when a record is encoded, and put back after it is parsed. What cannot be described
// is refused. Both directions number the objects breadth first, so that the depth of a record costs no stack.
import { inspect } from "node:util";
import { isProxy } from "node:util/types";
import { withCode } from "@quorate/common/internal";

/** What one object loses. This is stored, so the fields have short names, and keep their meaning. */
type Loss = {
  /** It is bare: it has no prototype. */
  b?: 1;
  /** Its integrity level. */
  l?: Level;
  /** Its undefined properties, with their positions among all of its keys. */
  u?: [position: number, key: string][];
  /** Its properties that refer to an object which has occurred before, with that object's number. */
  r?: [key: string, target: number][];
  /** It is a frozen object of an earlier record, and has this number among all of those. Nothing else is then said. */
  e?: number;
};
/** The losses by the number of their object, with 0 for none. It is empty if JSON loses nothing. */
export type Structure = (Loss | 0)[];

const levels = { extensible: 0, closed: 1, sealed: 2, frozen: 3 } as const;
type Level = (typeof levels)[keyof typeof levels];
/** V8's weak maps become very slow at about twice this size. */
const weakMapSizeMax = 1_000_000;
/** From this length on, `inspect` finds the named properties of an array faster than `Reflect.ownKeys`. */
const longArrayLength = 100;

/** An object, and the property through which it was first reached. */
type Place = Readonly<{ object: object; parent?: Place; key?: string | number }>;

/**
 * Describes the records of one snapshot. They can share only frozen objects, such as a constant default, because a
 * restore has to remember every object that a later record might refer to.
 */
export class StructureReader {
  /**
   * The objects of earlier records, and the numbers of the frozen ones. They are held weakly, because a stream may create
   * each record only to yield it.
   */
  readonly #earlier: WeakMap<object, number | undefined>[] = [];
  #earlierCount = 0;
  #frozenCount = 0;
  /** The objects of the last record. They join `#earlier` only if another one follows. */
  #places: Place[] = [];
  #structure: Structure = [];

  /**
   * @param record has only arrays, plain objects and primitives.
   * @throws TypeError "argument/invalid", which names the path of what would not come back the same.
   */
  describe(record: unknown): Structure {
    for (const [number, { object }] of this.#places.entries()) {
      const loss = this.#structure[number] || undefined;
      if (loss?.e !== undefined) continue;
      if (this.#earlierCount++ % weakMapSizeMax === 0) this.#earlier.push(new WeakMap());
      this.#earlier.at(-1)?.set(object, loss?.l === levels.frozen ? this.#frozenCount++ : undefined);
    }
    this.#places = isObject(record) ? [{ object: record }] : [];
    const numbers = new Map<unknown, number>([[record, 0]]);
    const structure: Structure = [];
    // The list grows during the iteration.
    for (const place of this.#places) structure.push(this.#describeObject(place, numbers));
    structure.length = structure.findLastIndex((loss) => loss !== 0) + 1;
    this.#structure = structure;
    return structure;
  }

  #describeObject(place: Place, numbers: Map<unknown, number>): Loss | 0 {
    const { object } = place;
    if (isProxy(object)) refuse(place, "is a proxy; return a copy of its data");
    const earlier = this.#earlier.find((objects) => objects.has(object));
    if (earlier !== undefined) {
      const problem = "is also in an earlier record, and would become two objects; freeze it, or yield a copy";
      return { e: earlier.get(object) ?? refuse(place, problem) };
    }
    const isBare = Object.getPrototypeOf(object) === null;
    if (isBare && (JSON as unknown as RawJson).isRawJSON(object)) refuse(place, "is raw JSON text");
    const level = levelOf(object);
    const missing: Loss["u"] = [];
    const references: Loss["r"] = [];

    const keys = Array.isArray(object) ? undefined : Reflect.ownKeys(object);
    if (Array.isArray(object)) {
      if (hasNamedProperties(object)) refuse(place, "is an array with named properties");
      if (level < levels.frozen && !hasWritableLength(object)) refuse(place, "is an array with a read-only length");
    }
    for (let position = 0, { length } = keys ?? (object as unknown[]); position < length; position++) {
      const key = keys?.[position] ?? position;
      if (typeof key === "symbol") refuse(place, `has the key ${String(key)}`);
      const descriptor = Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor;
      const problem = findPropertyProblem(descriptor, level);
      if (problem !== undefined) refuse({ object, parent: place, key }, problem);
      const { value } = descriptor;
      if (value === undefined) missing.push([position, String(key)]);
      if (!isObject(value)) continue;
      const target = numbers.get(value);
      if (target !== undefined) references.push([String(key), target]);
      else numbers.set(value, this.#places.push({ object: value, parent: place, key }) - 1);
    }
    const loss: Loss = {};
    if (isBare) loss.b = 1;
    if (level !== levels.extensible) loss.l = level;
    if (missing.length > 0) loss.u = missing;
    if (references.length > 0) loss.r = references;
    return Object.keys(loss).length > 0 ? loss : 0;
  }
}

/**
 * Changes a record that JSON has just parsed into the one that was described.
 * @param frozen the frozen objects of the snapshot's earlier records. Those of this one are added.
 */
export function restoreStructure(record: unknown, structure: Structure, frozen: object[]): unknown {
  const objects: unknown[] = [];
  const add = (parsed: unknown): unknown => {
    const earlier = (structure[objects.length] || undefined)?.e;
    objects.push(earlier === undefined ? parsed : frozen[earlier]);
    return objects.at(-1);
  };
  add(record);
  for (const [number, loss] of structure.entries()) {
    const object = objects[number] as Record<string, unknown>;
    const { b: isBare, l: level = levels.extensible, u: missing, r: references, e: earlier }: Loss = loss || {};
    if (earlier !== undefined) continue;
    const targets = new Map(references);
    for (const [key, value] of Object.entries(object)) {
      const target = targets.get(key);
      if (target !== undefined) object[key] = objects[target];
      else if (isObject(value)) object[key] = add(value);
    }
    if (missing !== undefined) insertUndefined(object, missing);
    if (isBare) Object.setPrototypeOf(object, null);
    if (level === levels.closed) Object.preventExtensions(object);
    else if (level === levels.sealed) Object.seal(object);
    else if (level === levels.frozen) frozen.push(Object.freeze(object));
  }
  return objects[0];
}

/** Keys keep the order of their creation, so all of them are created again. */
function insertUndefined(object: Record<string, unknown>, missing: NonNullable<Loss["u"]>): void {
  const present = Object.entries(object).reverse();
  for (const [key] of present) delete object[key];
  const keys = new Map(missing);
  for (let position = 0, count = present.length + keys.size; position < count; position++) {
    const [key, value] = keys.has(position) ? [keys.get(position)] : (present.pop() ?? []);
    // An assignment to `__proto__` would set the prototype.
    Object.defineProperty(object, key as string, { value, writable: true, enumerable: true, configurable: true });
  }
}

type RawJson = Readonly<{ isRawJSON(value: unknown): boolean }>;

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function levelOf(object: object): Level {
  if (Object.isExtensible(object)) return levels.extensible;
  if (!Object.isSealed(object)) return levels.closed;
  // V8 reports an empty array as frozen although its length is writable.
  return Object.isFrozen(object) && !hasWritableLength(object) ? levels.frozen : levels.sealed;
}

/** `Reflect.ownKeys` makes a string of every index, which would take most of the time for a long array. */
function hasNamedProperties(array: readonly unknown[]): boolean {
  const { length } = array;
  if (length >= longArrayLength) {
    const shown = inspect(array, { showHidden: true, maxArrayLength: 0, depth: 0, customInspect: false });
    if (shown === `[ ... ${length} more items, [length]: ${length} ]`) return false;
  }
  return Reflect.ownKeys(array).at(-1) !== "length";
}

function hasWritableLength(object: object): boolean {
  return Array.isArray(object) && Object.getOwnPropertyDescriptor(object, "length")?.writable === true;
}

function findPropertyProblem(descriptor: PropertyDescriptor, level: Level): string | undefined {
  if (descriptor.writable === undefined) return "has a getter or setter; return a copy of the data";
  if (!descriptor.enumerable) return "is a hidden property; leave it out, or make it enumerable";
  const isAsAll = descriptor.writable === level < levels.frozen && descriptor.configurable === level < levels.sealed;
  return isAsAll ? undefined : "is read-only or permanent, unlike its object; freeze or seal the whole object";
}

function refuse(place: Place, problem: string): never {
  let path = "";
  for (let at = place; at.parent !== undefined; at = at.parent)
    path = `${Array.isArray(at.parent.object) ? `[${at.key}]` : `.${at.key}`}${path}`;
  throw withCode("argument/invalid", new TypeError(`JSON cannot represent the value: value${path} ${problem}`));
}
