import {
  AuthRoleAddRequest,
  AuthRoleAddResponse,
  AuthRoleGrantPermissionRequest,
  AuthRoleGrantPermissionResponse,
  AuthUserAddRequest,
  AuthUserAddResponse,
  AuthUserGrantRoleRequest,
  AuthUserGrantRoleResponse,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  PutRequest,
  PutResponse,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import type { Asked } from "./ask.js";

/** `KEYS=5000` for a quick look. */
const keys = Number(process.env.KEYS ?? 100_000);
const keysInTxn = 100;
const changes = 400;
/** Changes that are still there after the compaction. Every member hashes the whole store once for each of them. */
const kept = 40;
const leases = [1n, 7n, -3n, 0x7fffffffffffffffn];

/** The same numbers each time. */
function* numbers(seed: number): Generator<number, never> {
  for (let state = seed; ;) {
    state = (state * 48_271) % 2_147_483_647;
    yield state;
  }
}

const keyOf = (number: number): Uint8Array => Buffer.from(`key/${String(number).padStart(7, "0")}`);

/**
 * Fills a store with a hundred thousand keys, history, leases, users and roles, and compacts the
 * older part of the history.
 */
export async function fillStore(member: Asked): Promise<void> {
  for (const ID of leases)
    await member.must("Lease/LeaseGrant", [LeaseGrantRequest, LeaseGrantResponse], { ID, TTL: 9000n });
  const put = (number: number, value: string, lease = 0n) =>
    PutRequest.create({ key: keyOf(number), value: Buffer.from(value), lease });
  for (let from = 0; from < keys; from += keysInTxn) {
    const success = Array.from({ length: keysInTxn }, (_, i) => ({
      request: {
        kind: "requestPut",
        value: put(from + i, `value ${from + i}`, i === 0 ? leases[(from / 100) % 4] : 0n),
      } as const,
    }));
    await member.must("KV/Txn", [TxnRequest, TxnResponse], { success });
  }
  const random = numbers(7);
  let revision = 0n;
  for (let i = 0; i < changes; i++) {
    const number = random.next().value % keys;
    if (i % 5 === 4) {
      const request = { key: keyOf(number), rangeEnd: keyOf(number + (i % 3)) };
      await member.must("KV/DeleteRange", [DeleteRangeRequest, DeleteRangeResponse], request);
    } else {
      const response = await member.must(
        "KV/Put",
        [PutRequest, PutResponse],
        put(number, `change ${i}`, leases[i % 7]),
      );
      if (i === changes - kept) revision = response.header?.revision ?? 0n;
    }
  }
  await member.must("KV/Compact", [CompactionRequest, CompactionResponse], { revision, physical: true });
  await addUsers(member);
}

/** `alice` may read the keys, and `root` may do everything. */
async function addUsers(member: Asked): Promise<void> {
  const role = "reader";
  for (const name of ["root", role])
    await member.must("Auth/RoleAdd", [AuthRoleAddRequest, AuthRoleAddResponse], { name });
  const perm = { permType: 0, key: Buffer.from("key/"), rangeEnd: Buffer.from("key0") };
  const grant = [AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse] as const;
  await member.must("Auth/RoleGrantPermission", grant, { name: role, perm });
  for (const [user, ofUser] of [
    ["root", "root"],
    ["alice", role],
  ] as const) {
    const request = { name: user, password: passwordOf(user) };
    await member.must("Auth/UserAdd", [AuthUserAddRequest, AuthUserAddResponse], request);
    const roles = [AuthUserGrantRoleRequest, AuthUserGrantRoleResponse] as const;
    await member.must("Auth/UserGrantRole", roles, { user, role: ofUser });
  }
}

export const passwordOf = (user: string): string => `secret of ${user}`;
