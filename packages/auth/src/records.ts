import type { Brand } from "@quorate/common";
import type { KeyRange } from "./key-range.js";

/** Counts the changes of users, roles and permissions. A new store is at 1. */
export type AuthRevision = Brand<number, "AuthRevision">;

/** The name of the administrator user, and of the role that allows everything. */
export const rootName = "root";

/** What a grant allows, by etcd's numbers. Any other number is kept as it is and allows nothing. */
export const Access = { read: 0, write: 1, readWrite: 2 } as const;

/** A role's permission on a key range. `access` is a value of `Access`. */
export type Grant = Readonly<{ access: number; range: KeyRange }>;

export type User = Readonly<{
  name: string;
  /** A bcrypt hash, or undefined for a user that authenticates only with a certificate. */
  passwordHash: string | undefined;
  /** Names of roles, ascending. */
  roles: readonly string[];
}>;

export type Role = Readonly<{
  name: string;
  /** Sorted by start key, and then in the order of granting. */
  grants: readonly Grant[];
}>;

/** One persisted record of an `AuthStore`. An undefined `user` or `role` records a deletion. */
export type AuthRecord =
  | { readonly kind: "user"; readonly name: string; readonly user: User | undefined }
  | { readonly kind: "role"; readonly name: string; readonly role: Role | undefined }
  | { readonly kind: "status"; readonly isEnabled: boolean; readonly revision: AuthRevision };

/** An authenticated user, and the auth revision at which it was authenticated. */
export type Identity = Readonly<{ user: string; revision: AuthRevision }>;
