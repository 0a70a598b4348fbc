import { isGrantable, type KeyRange } from "./key-range.js";
import { KeySet } from "./key-set.js";
import { Access, type Role, rootName, type User } from "./records.js";

/** What the roles of one user come to together. */
export class Rights {
  /** May do everything. */
  readonly isRoot: boolean;
  readonly read: KeySet;
  readonly write: KeySet;

  /** @param findRole a role that is missing, as root may be, gives no rights on keys. */
  constructor(user: User, findRole: (name: string) => Role | undefined) {
    const read: KeyRange[] = [];
    const write: KeyRange[] = [];
    for (const name of user.roles) {
      for (const { access, range } of findRole(name)?.grants ?? []) {
        // Older etcd releases store such ranges. An empty key does not mean "from the first key".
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
