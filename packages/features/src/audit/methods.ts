import { formatId } from "@quorate/common/internal";
import { latin1FromBytes } from "@quorate/mvcc/internal";
import {
  codecOf,
  enums,
  type FieldDescriptor,
  messages,
  ProtoError,
  services,
  type WatchRequest,
} from "@quorate/proto";
import { decisions, type Narrowing, type Touched } from "./decisions.js";
import { addBytes, type AuditedRange, keyBytesMax, limited } from "./key-ranges.js";

/** What the audit log keeps of a request. It is plain data, so it can pass between threads. */
export type RequestFacts = Readonly<{
  narrowedBy: Narrowing;
  read?: readonly AuditedRange[];
  write?: readonly AuditedRange[];
  lease?: Touched["lease"];
  fields?: Readonly<Record<string, unknown>> | undefined;
}>;

export type AuditedMethod = Readonly<{
  /** Such as `KV/Range`. */
  name: string;
  /** Whether its responses begin with a `ResponseHeader`. */
  hasHeader: boolean;
  /** The facts of a request that was refused before it was read, or is malformed. It may have named any key. */
  unread: RequestFacts;
  /** @returns undefined for a message of a watch stream that creates no watcher. */
  describe(message: Uint8Array, messagesMax: number): RequestFacts | undefined;
}>;

export const watchMethod = "Watch/Watch";
export const loginMethod = "Auth/Authenticate";
const listedMax = 16;
/** Lease and member IDs are shown in hexadecimal, as `quoratectl` shows them. */
const idField = /^lease$|ID$|_id$/;

/** The methods that get lines, by their paths. One without a decision is always logged, without its request. */
export function auditedMethods(): ReadonlyMap<string, AuditedMethod> {
  const methods = new Map<string, AuditedMethod>();
  for (const [serviceName, service] of services) {
    for (const method of service.methods) {
      const decision = decisions[serviceName]?.[method.name] ?? { narrowedBy: "never", fields: [] };
      if (decision === "omitted") continue;
      const name = `${serviceName.split(".").at(-1)}/${method.name}`;
      const { narrowedBy, touch } = decision;
      const codec = codecOf(method.request);
      const described = name === watchMethod ? "etcdserverpb.WatchCreateRequest" : method.request;
      const fields = fieldsOf(described).filter((field) => decision.fields.includes(field.name));
      const unread: RequestFacts = { narrowedBy: narrowedBy === "never" ? "never" : "users" };
      const describe: AuditedMethod["describe"] = (message, messagesMax) => {
        let request: unknown;
        try {
          request = codec.decode(message, 0, message.length, messagesMax);
        } catch (error) {
          if (error instanceof ProtoError) return unread;
          throw error;
        }
        if (name === watchMethod) {
          const { requestUnion } = request as WatchRequest;
          if (requestUnion?.kind !== "createRequest") return undefined;
          request = requestUnion.value;
        }
        const touched: Touched = { read: [], write: [] };
        touch?.(request as never, touched);
        const { read, write, lease } = touched;
        return { narrowedBy, read: limited(read), write: limited(write), lease, fields: shownFields(fields, request) };
      };
      const hasHeader = fieldsOf(method.response).some(({ name, number }) => name === "header" && number === 1);
      methods.set(method.path, { name, hasHeader, unread, describe });
    }
  }
  return methods;
}

function fieldsOf(message: string): readonly FieldDescriptor[] {
  return messages.get(message)?.fields ?? [];
}

/** Fields with default values are left out, except for enums. */
function shownFields(fields: readonly FieldDescriptor[], message: unknown): Record<string, unknown> | undefined {
  let shown: Record<string, unknown> | undefined;
  for (const field of fields) {
    const value = (message as Record<string, unknown>)[field.jsonName];
    if (field.kind !== "enum" && (!value || (value as ArrayLike<unknown>).length === 0)) continue;
    shown ??= {};
    if (value instanceof Uint8Array) addBytes(shown, field.name, latin1FromBytes(value.subarray(0, keyBytesMax)));
    else if (Array.isArray(value)) shown[field.name] = value.slice(0, listedMax).map((one) => shownValue(field, one));
    else shown[field.name] = shownValue(field, value);
  }
  return shown;
}

function shownValue({ name, kind, type }: FieldDescriptor, value: unknown): unknown {
  if (kind === "message") return shownFields(fieldsOf(type), value);
  if (kind === "enum") return enums.get(type)?.values.find(({ number }) => number === value)?.name ?? value;
  if (typeof value === "bigint") return idField.test(name) ? formatId(value) : Number(value);
  if (value instanceof Uint8Array) return Buffer.from(value.subarray(0, keyBytesMax)).toString();
  if (typeof value !== "string") return value;
  return shownText(/url/i.test(name) ? withoutCredentials(value) : value);
}

/** Removes the user, password and query of a URL, which need not be valid. */
function withoutCredentials(url: string): string {
  return url.replace(/^([a-z\d]+:\/\/)?.*@/is, "$1").replace(/\?.*/s, "");
}

/** A name of limited length, without the lone surrogates that other programs cannot read. */
export function shownText(text: string): string {
  return (text.length > keyBytesMax ? `${text.slice(0, keyBytesMax)}…` : text).toWellFormed();
}
