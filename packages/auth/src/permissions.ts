import { isGrantable, type KeyRange } from "./key-range.js";
import { KeySet } from "./key-set.js";
import { Access, type Role, rootName, type User } from "./records.js";

/** The union of the permissions of all roles of one user. */
export class Permissions {
  /** True if the user has the root role, which allows everything. */
  readonly isRoot: boolean;
  readonly read: KeySet;
  readonly write: KeySet;

  /** @param findRole may return undefined, since the root role need not exist. A missing role adds no key ranges. */
  constructor(user: User, findRole: (name: string) => Role | undefined) {
    const read: KeyRange[] = [];
    const write: KeyRange[] = [];
    for (const name of user.roles) {
      for (const { access, range } of findRole(name)?.grants ?? []) {
        // Older etcd releases store invalid ranges, which grant nothing. An empty start key does not mean "from the
        // first key".
        if (!isGrantable(range)) continue;
        if (access === Access.read || access === Access.readWrite) read.push(range);
        if (access === Access.write || access === Access.readWrite) write.push(range);
      }
    }
    this.isRoot = user.roles.includes(rootName);
    this.read = new KeySet(read);
    this.write = new KeySet(write);
  }
}
