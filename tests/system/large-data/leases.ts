// The suite's leases, and the requests that concern them.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { LeaseGrantRequest, LeaseKeepAliveRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest } from "@quorate/proto";
import type { Protocol } from "./client.ts";
import type { Judge, Outline } from "./outline.ts";
import { assertMatches, type Role, type Session } from "./session.ts";
import { keyOf } from "./shapes.ts";

export type Lease = Readonly<{ id: number; ttl: number }>;

/** Only `expiring` ends by itself. Its TTL is the shortest that the election timeout allows. */
export const leases = {
  many: { id: 1, ttl: 36_000 },
  few: { id: 2, ttl: 36_000 },
  revoked: { id: 3, ttl: 36_000 },
  expiring: { id: 4, ttl: 6 },
} as const;

const headerOf = ({ model }: Session) => ({ revision: model.revision });

function inAnyOrder(expected: readonly number[], numberOf: (item: never) => number = Number): Judge {
  return (actual) => {
    const found = new Float64Array(((actual ?? []) as never[]).map(numberOf)).sort();
    const wanted = new Float64Array(expected).sort();
    if (found.length !== wanted.length) return `has ${found.length} items, not ${wanted.length}`;
    return found.every((item, at) => item === wanted[at]) ? undefined : "has other items";
  };
}

export async function grant(session: Session, role: Role, { id, ttl }: Lease): Promise<void> {
  const message = LeaseGrantRequest.encode({ ID: BigInt(id), TTL: BigInt(ttl) });
  const response = await session.client(role).unary("Lease/LeaseGrant", message);
  assertMatches(response, { header: headerOf(session), ID: id, TTL: ttl }, `grant at the ${role}`);
}

export async function revoke(session: Session, role: Role, { id }: Lease, protocol?: Protocol): Promise<void> {
  const message = LeaseRevokeRequest.encode({ ID: BigInt(id) });
  const response = await session.client(role).unary("Lease/LeaseRevoke", message, protocol);
  session.model.revoke(id);
  assertMatches(response, { header: headerOf(session) }, `revocation at the ${role}`);
}

export async function renew(session: Session, role: Role, { id, ttl }: Lease): Promise<void> {
  let response: Outline = {};
  const call = session
    .client(role)
    .open("Lease/LeaseKeepAlive", LeaseKeepAliveRequest.encode({ ID: BigInt(id) }), (outline) => {
      response = outline;
      call.cancel();
    });
  await call.ended;
  assert.deepEqual([response.ID, response.TTL], [id, ttl], `the renewal at the ${role} failed`);
}

/** Renews a lease at each member in turn until `work` is done. */
export async function keepAliveDuring(session: Session, lease: Lease, work: Promise<unknown>): Promise<void> {
  const done = Promise.allSettled([work]);
  try {
    while ((await Promise.race([done, sleep(300)])) === undefined) await renew(session, session.nextRole(), lease);
  } finally {
    await work;
  }
}

export async function checkList(session: Session, role: Role, alive: readonly Lease[], protocol?: Protocol) {
  const response = await session.client(role).unary("Lease/LeaseLeases", undefined, protocol);
  const ids = inAnyOrder(
    alive.map(({ id }) => id),
    ({ ID }: Outline) => Number(ID),
  );
  assertMatches(response, { header: headerOf(session), leases: ids }, `lease list at the ${role}`);
}

export async function checkTimeToLive(session: Session, role: Role, { id, ttl }: Lease, keys: boolean): Promise<void> {
  const { model, shape } = session;
  const message = LeaseTimeToLiveRequest.encode({ ID: BigInt(id), keys });
  const response = await session.client(role).unary("Lease/LeaseTimeToLive", message);
  const checksums = keys ? model.rowsOf(id).map((row) => crc32(keyOf(shape, model.history.get(row, "key")))) : [];
  // A new leader adds an election timeout to the TTL.
  const remaining: Judge = (actual) => (Number(actual) > 0 && Number(actual) <= ttl + 4 ? undefined : `is ${actual}`);
  const expected = { header: headerOf(session), ID: id, TTL: remaining, grantedTTL: ttl, keys: inAnyOrder(checksums) };
  assertMatches(response, expected, `TimeToLive at the ${role}`);
}
