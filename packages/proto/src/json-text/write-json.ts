import { encodeBase64 } from "./base64.js";
import type { FieldPlan, MessagePlan } from "./json-plan.js";

type Fields = Readonly<Record<string, unknown>>;
type OneofValue = Readonly<{ kind: string; value: unknown }>;

/** Writes a message as JSON. Concatenation is fastest in V8, which flattens the string only once, when it is read. */
export function writeJson(plan: MessagePlan, message: object): string {
  const { fields } = plan;
  let json = "";
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i] as FieldPlan;
    const value = fieldOf(field, message as Fields);
    if (value === undefined || (!field.hasPresence && isDefault(value))) continue;
    json += json === "" ? field.firstKey : field.laterKey;
    json += field.isRepeated ? writeList(field, value as readonly unknown[]) : writeValue(field, value);
  }
  return json === "" ? "{}" : `${json}}`;
}

function fieldOf(field: FieldPlan, message: Fields): unknown {
  if (field.oneof === undefined) return message[field.property];
  const chosen = message[field.oneof] as OneofValue | undefined;
  return chosen?.kind === field.property ? chosen.value : undefined;
}

function isDefault(value: unknown): boolean {
  if (typeof value === "object") return (value as { length: number }).length === 0; // bytes and lists
  return value === 0n || value === 0 || value === "" || value === false;
}

function writeList(field: FieldPlan, values: readonly unknown[]): string {
  let json = "[";
  for (let i = 0; i < values.length; i++) json += (i === 0 ? "" : ",") + writeValue(field, values[i]);
  return `${json}]`;
}

function writeValue(field: FieldPlan, value: unknown): string {
  switch (field.type) {
    case "message":
      return writeJson(field.message(), value as object);
    case "bytes":
      return `"${encodeBase64(value as Uint8Array)}"`;
    case "string":
      return JSON.stringify(value);
    case "int64":
    case "uint64":
      return `"${value as bigint}"`;
    case "enum": {
      const name = field.names.get(value as number);
      return name === undefined ? String(value) : `"${name}"`;
    }
    default:
      return String(value);
  }
}
