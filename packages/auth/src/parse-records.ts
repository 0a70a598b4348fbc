import { checkInteger, checkType } from "@quorate/common";
import { checkArray, checkNumber, checkOneOf, copyBytes, invalidArgument, isBytes } from "@quorate/common/internal";
import { mapKeys } from "./key-range.js";
import type { AuthRecord, Grant, Role, User } from "./records.js";

/**
 * Validates and copies saved records. They may have been through `JSON.stringify` and `JSON.parse`.
 * @throws TypeError that names the first invalid field.
 */
export function parseRecords(records: Iterable<AuthRecord>): AuthRecord[] {
  if (typeof records !== "object" || typeof records?.[Symbol.iterator] !== "function")
    invalidArgument("records", "an iterable of records", records);
  return Array.from(records, (record, index) => parseRecord(record, `records[${index}]`));
}

function parseRecord(record: AuthRecord, path: string): AuthRecord {
  checkType(record, path, "object");
  checkOneOf(record.kind, `${path}.kind`, ["user", "role", "status"]);
  if (record.kind === "status") {
    checkType(record.isEnabled, `${path}.isEnabled`, "boolean");
    checkNumber(record.revision, `${path}.revision`);
    return { ...record };
  }
  const { name } = record;
  checkType(name, `${path}.name`, "string");
  const content = record.kind === "user" ? record.user : record.role;
  if (content !== undefined && content?.name !== name)
    invalidArgument(`${path}.${record.kind}`, "absent or an object with the record's name", content);
  return record.kind === "user"
    ? { kind: "user", name, user: record.user && parseUser(record.user, `${path}.user`) }
    : { kind: "role", name, role: record.role && parseRole(record.role, `${path}.role`) };
}

function parseUser({ name, passwordHash, roles }: User, path: string): User {
  if (passwordHash !== undefined) checkType(passwordHash, `${path}.passwordHash`, "string");
  checkArray(roles, `${path}.roles`);
  for (const role of roles) checkType(role, `an element of ${path}.roles`, "string");
  return { name, passwordHash, roles: [...roles] };
}

function parseRole({ name, grants }: Role, path: string): Role {
  checkArray(grants, `${path}.grants`);
  return { name, grants: Array.from(grants, (grant, index) => parseGrant(grant, `${path}.grants[${index}]`)) };
}

function parseGrant(grant: Grant, path: string): Grant {
  checkInteger(grant?.access, `${path}.access`);
  checkOneOf(grant.range?.kind, `${path}.range.kind`, ["key", "span"]);
  const range = mapKeys(grant.range, (key) => parseBytes(key, `a key in ${path}.range`));
  return { access: grant.access, range };
}

/** JSON turns a Buffer into `{ type: "Buffer", data }`, and any other Uint8Array into `{ "0": byte, … }`. */
function parseBytes(value: unknown, name: string): Uint8Array {
  if (isBytes(value)) return copyBytes(value);
  const refuse = (): never => invalidArgument(name, "a Uint8Array or its JSON form", value);
  if (Object.prototype.toString.call(value) !== "[object Object]") refuse();
  const { type, data } = value as { type?: unknown; data?: unknown };
  const isBuffer = type === "Buffer" && Array.isArray(data);
  const bytes = Object.entries(isBuffer ? data : (value as object)).map(([key, byte], index) =>
    key === String(index) && Number.isInteger(byte) && byte >= 0 && byte <= 255 ? byte : refuse(),
  );
  return isBuffer ? Buffer.from(bytes) : Uint8Array.from(bytes);
}
