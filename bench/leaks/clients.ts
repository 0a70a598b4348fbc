// Clients that come and go, each with a new address, program, user and role.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import {
  type AuthenticateResponse,
  type CampaignResponse,
  type LeaseGrantResponse,
  type LockResponse,
  Permission_Type,
} from "@quorate/proto";
import type { MemberProcess } from "@quorate/tests-harness";
import type { Stage } from "./stage.ts";
import { below, bytes, repeat, type Workload, watchOf, yearSeconds } from "./workload.ts";

async function failHandshake(stage: Stage, member: MemberProcess): Promise<void> {
  const socket = connect({ host: "127.0.0.1", port: member.clientPort, localAddress: stage.newOrigin().address });
  await once(socket.end("this is not TLS\n").resume(), "close").catch(() => undefined);
}

/** The client disappears with a watch, a keep-alive stream, an observation and a waiting lock call still open. */
async function session(stage: Stage, member: MemberProcess, loop: number): Promise<void> {
  const root = stage.at(member);
  const name = `user-${stage.newName()}`;
  const [own, lock, election] = [below(`/${name}/`), bytes(`/${name}/lock`), bytes(`/${name}/election`)];
  await Promise.all([root.call("Auth/UserAdd", { name, password: name }), root.call("Auth/RoleAdd", { name })]);
  await Promise.all([
    root.call("Auth/RoleGrantPermission", { name, perm: { ...own, permType: Permission_Type.READWRITE } }),
    root.call("Auth/UserGrantRole", { user: name, role: name }),
  ]);
  using client = stage.connect(member, stage.newOrigin());
  const { token } = await client.call<AuthenticateResponse>("Auth/Authenticate", { name, password: name });
  const as = { headers: { token } };
  const grant = async (TTL: bigint) => (await client.call<LeaseGrantResponse>("Lease/LeaseGrant", { TTL }, as)).ID;
  const [lease, expiring] = await Promise.all([
    grant(600n),
    grant(2n),
    client.refused(/permission denied/, "KV/Range", { key: bytes(name) }, as),
  ]);
  const [held, won] = await Promise.all([
    client.call<LockResponse>("Lock/Lock", { name: lock, lease }, as),
    client.call<CampaignResponse>("Election/Campaign", { name: election, lease, value: bytes(name) }, as),
    client
      .stream("Watch/Watch", [watchOf(own), watchOf({ key: lock, progressNotify: true })], as)
      .first.then(assert.ok),
    client.stream("Lease/LeaseKeepAlive", [{ ID: lease }], as).first.then(assert.ok),
  ]);
  void client.attempt("Lock/Lock", { name: lock, lease: expiring }, as);
  await Promise.all([
    client.stream("Election/Observe", [{ name: election }], as).first.then(assert.ok),
    client.call("Election/Leader", { name: election }, as),
    client.call("Election/Proclaim", { leader: won.leader, value: lock }, as),
  ]);
  if (loop % 2 === 0)
    await Promise.all([client.call("Lock/Unlock", { key: held.key }, as), client.call("Election/Resign", won, as)]);
  client[Symbol.dispose]();
  await root.call("Lease/LeaseRevoke", { ID: lease });
  await Promise.all([root.call("Auth/UserDelete", { name }), root.call("Auth/RoleDelete", { role: name })]);
}

export const clients: Workload = {
  name: "clients",
  repetition:
    "a failed handshake, and a TLS connection from a new address with a new user and role, a login, watches, two leases, a lock and an election",
  perYear: yearSeconds,
  quick: 30,
  full: 250,
  async run(stage, repetitions) {
    const visit = (member: MemberProcess) =>
      repeat(repetitions, 10, (loop) => Promise.all([failHandshake(stage, member), session(stage, member, loop)]));
    await Promise.all(stage.observed.map(visit));
  },
};
