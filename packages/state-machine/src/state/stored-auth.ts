import type { AuthRecord, AuthRevision, AuthStore, Grant, Role, User } from "@quorate/auth";
import type { SideTable } from "@quorate/datadir/internal";
import type { KeyRange } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { type Permission, Role as StoredRole, User as StoredUser } from "@quorate/proto";
import { decodeLeniently } from "../wire/normalize-message.js";

/** Side tables are the store's buckets other than keys. These have the same names and contents as in etcd. */
const statusBucket: SideTable = "auth";
const userBucket: SideTable = "authUsers";
const roleBucket: SideTable = "authRoles";
const enabledKey = "authEnabled";
const revisionKey = "authRevision";
// The two special values of `rangeEnd`: one zero byte for no upper bound, and no bytes for a single key.
const openEnd = new Uint8Array(1);
const noEnd = new Uint8Array(0);

/** Writes of the entry that is being applied. */
interface AuthWriter {
  setBucket(bucket: SideTable, key: string, value: Uint8Array | undefined): void;
}

type Store = Readonly<{ bucket(name: string): ReadonlyMap<string, Uint8Array> }>;

/** Reads the users, roles and permissions from the store. */
export function loadAuth(store: Store): readonly AuthRecord[] {
  const users = currentRows(store.bucket(userBucket)).map((value) =>
    userFromStored(decodeLeniently(StoredUser, value)),
  );
  const roles = currentRows(store.bucket(roleBucket)).map((value) => roleFromStored(StoredRole.decode(value)));
  const status = store.bucket(statusBucket);
  const revision = status.get(revisionKey);
  return [
    ...users.map((user) => ({ kind: "user", name: user.name, user }) as const),
    ...roles.map((role) => ({ kind: "role", name: role.name, role }) as const),
    ...(revision === undefined
      ? []
      : [{ kind: "status", isEnabled: status.get(enabledKey)?.[0] === 1, revision: revisionFrom(revision) } as const]),
  ];
}

/** A store has no status record before the first change of its users or roles. */
export function restoreAuth(auth: AuthStore, store: Store): void {
  auth.restore([{ kind: "status", isEnabled: false, revision: 1 as AuthRevision }, ...loadAuth(store)]);
}

/** Writes what an entry has changed. */
export function saveAuth(store: Store, txn: AuthWriter, records: readonly AuthRecord[]): void {
  const save = (bucket: SideTable, name: string, value: Uint8Array | undefined): void => {
    for (const key of nonUtf8KeysOf(store.bucket(bucket), name)) txn.setBucket(bucket, key, undefined);
    txn.setBucket(bucket, nameKey(name), value);
  };
  for (const record of records) {
    switch (record.kind) {
      case "user":
        save(userBucket, record.name, record.user && StoredUser.encode(userToStored(record.user)));
        break;
      case "role":
        save(roleBucket, record.name, record.role && StoredRole.encode(roleToStored(record.role)));
        break;
      case "status":
        txn.setBucket(statusBucket, enabledKey, Uint8Array.of(record.isEnabled ? 1 : 0));
        txn.setBucket(statusBucket, revisionKey, revisionBytes(record.revision));
    }
  }
}

/** Converts a role's permissions to their protobuf form. */
export function grantsToWire(grants: readonly Grant[]): Permission[] {
  return grants.map(({ access, range }) => ({ permType: access, ...rangeToWire(range) }));
}

function rangeToWire(range: KeyRange): { key: Uint8Array; rangeEnd: Uint8Array } {
  if (range.kind === "key") return { key: range.key, rangeEnd: noEnd };
  return { key: range.start, rangeEnd: range.end ?? openEnd };
}

function userToStored({ name, passwordHash, roles }: User): StoredUser {
  return {
    name: Buffer.from(name),
    password: Buffer.from(passwordHash ?? ""),
    roles: [...roles],
    options: { noPassword: passwordHash === undefined },
  };
}

function userFromStored({ name, password, roles, options }: StoredUser): User {
  const passwordHash = options?.noPassword === true ? undefined : Buffer.from(password).toString();
  return { name: Buffer.from(name).toString(), passwordHash, roles };
}

function roleToStored({ name, grants }: Role): StoredRole {
  return { name: Buffer.from(name), keyPermission: grantsToWire(grants) };
}

function roleFromStored({ name, keyPermission }: StoredRole): Role {
  const grants = keyPermission.map(({ permType, key, rangeEnd }) => ({
    access: permType,
    range: keyRangeFromWire(key.slice(), rangeEnd.slice()),
  }));
  return { name: Buffer.from(name).toString(), grants };
}

/** The UTF-8 bytes of a name as latin1 text, which is how side tables are keyed. */
function nameKey(name: string): string {
  return Buffer.from(name).toString("latin1");
}

/** The name of a row. etcd before 3.7 accepts bytes that are not UTF-8, which are read as U+FFFD. */
function nameOf(key: string): string {
  return Buffer.from(key, "latin1").toString();
}

/** The keys that are not UTF-8 and are read as this name. */
function nonUtf8KeysOf(rows: ReadonlyMap<string, Uint8Array>, name: string): string[] {
  if (!name.includes("\ufffd")) return [];
  return [...rows.keys()].filter((key) => key !== nameKey(name) && nameOf(key) === name).sort();
}

/**
 * The values without outdated rows. Up to 0.6.0, a change to a user or role whose name is not UTF-8 added a row and
 * left the outdated one.
 */
function currentRows(rows: ReadonlyMap<string, Uint8Array>): Uint8Array[] {
  const isCurrent = (key: string): boolean => nameKey(nameOf(key)) === key || !rows.has(nameKey(nameOf(key)));
  return [...rows].flatMap(([key, value]) => (isCurrent(key) ? [value] : []));
}

/** 8 bytes, big endian. */
function revisionBytes(revision: AuthRevision): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(revision));
  return bytes;
}

function revisionFrom(bytes: Uint8Array): AuthRevision {
  return Number(Buffer.from(bytes).readBigUInt64BE()) as AuthRevision;
}
