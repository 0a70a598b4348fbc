import type { FieldDescriptor } from "../descriptor.js";
import type { MessageCodec } from "../message-codec.js";
import { codecOf, enums, messages } from "../registry.js";

/** The precomputed information for reading and writing one field as JSON. */
export type FieldPlan = Readonly<{
  /** Position among the message's fields: one bit of the set of fields already seen. */
  index: number;
  type: FieldDescriptor["type"] | "enum" | "message";
  isRepeated: boolean;
  /** Whether the field has explicit presence, so that a default value is written too. */
  hasPresence: boolean;
  /** Property of the message, or of its oneof's object. */
  property: string;
  /** Property that holds the oneof, when the field belongs to one. */
  oneof: string | undefined;
  /**
   * The text before the value: `{"range_end":` for the first field that is written, and `,"range_end":` for later ones.
   */
  firstKey: string;
  laterKey: string;
  /** Numbers of an enum by name, and back. */
  numbers: ReadonlyMap<string, number>;
  names: ReadonlyMap<number, string>;
  /** The plan of the field's message type. It is resolved lazily, because message types can be recursive. */
  message(): MessagePlan;
}>;

/** How one type of message is read and written as JSON. */
export type MessagePlan = Readonly<{
  codec: MessageCodec<unknown>;
  /** In the order of their numbers. */
  fields: readonly FieldPlan[];
  /** By both names that a field may have: `range_end` and `rangeEnd`. */
  byName: ReadonlyMap<string, FieldPlan>;
}>;

const plans = new Map<string, MessagePlan>();
const noNumbers: ReadonlyMap<string, number> = new Map();
const noNames: ReadonlyMap<number, string> = new Map();

/** @throws RangeError when no message has that name. */
export function planOf(name: string): MessagePlan {
  const known = plans.get(name);
  if (known !== undefined) return known;
  const plan = makePlan(name);
  plans.set(name, plan);
  return plan;
}

function makePlan(name: string): MessagePlan {
  const codec = codecOf(name);
  const descriptors = messages.get(name)?.fields ?? [];
  const fields = descriptors.map((field, index) => makeField(field, index));
  const named = (key: "name" | "jsonName"): [string, FieldPlan][] =>
    descriptors.map((field, index) => [field[key], fields[index] as FieldPlan]);
  // If two fields' names collide, the JSON name takes precedence.
  const byName = new Map([...named("name"), ...named("jsonName")]);
  return { codec, fields, byName };
}

function makeField(field: FieldDescriptor, index: number): FieldPlan {
  const values = field.kind === "enum" ? (enums.get(field.type)?.values ?? []) : [];
  return {
    index,
    type: field.kind === "scalar" ? field.type : field.kind,
    isRepeated: field.label === "repeated",
    hasPresence:
      field.label === "optional" ||
      (field.label === "singular" && (field.kind === "message" || field.oneof !== undefined)),
    property: field.jsonName,
    oneof: field.oneof?.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
    firstKey: `{"${field.name}":`,
    laterKey: `,"${field.name}":`,
    numbers: values.length === 0 ? noNumbers : new Map(values.map((one) => [one.name, one.number])),
    names: values.length === 0 ? noNames : new Map(values.map((one) => [one.number, one.name])),
    message: () => planOf(field.type),
  };
}
