import type { SecureCluster } from "@quorate/tests-compat";
import { until } from "@quorate/tests-harness";
import type { Orders } from "./orders.js";
import type { PatroniCluster } from "./patroni-cluster.js";
import { scope } from "./settings.js";

/** All that a scene plays with. Each scene ends with a leader, a replica that streams, and all members of Quorate. */
export type Stage = {
  readonly quorate: SecureCluster;
  readonly patroni: PatroniCluster;
  readonly orders: Orders;
};

/** What has to work, in this order: one thing after the other is broken. */
export const scenes: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  "a leader and a replica": bootstrap,
  "no errors while nothing is broken": expectNoErrors,
  switchover: switchOver,
  "each member of Quorate is killed, and the leader stays": killMembersInTurn,
  "the leader is killed, and the replica takes over": killLeader,
  "without Quorate the leader steps down, and with it there is one again": killAllMembers,
};

async function bootstrap({ patroni, orders }: Stage): Promise<void> {
  const roles = await patroni.replicating();
  await orders.open(roles.leader);
  await orders.add("first", roles);
  const list = await patroni.patronictl("list", scope);
  for (const line of [`${roles.leader.name} .* Leader .* running`, `${roles.replica.name} .* Replica .* streaming`]) {
    if (!new RegExp(line).test(list)) throw new Error(`patronictl does not say "${line}":\n${list}`);
  }
}

async function expectNoErrors({ patroni }: Stage): Promise<void> {
  // Patroni itself cuts its watch after a lost race, and a busy machine may answer late.
  const isExpected = /watchprefix failed: ProtocolError|timed out/;
  // PostgreSQL's lines have a point before the milliseconds.
  const errors = patroni.nodes.flatMap(({ log }) => log.match(/^\S+ \S+,\d+ ERROR: .*$/gm) ?? []);
  const others = errors.filter((error) => !isExpected.test(error));
  if (others.length > 0) throw new Error(others.join("\n"));
}

async function switchOver({ patroni, orders }: Stage): Promise<void> {
  const { leader, replica } = await patroni.replicating();
  await patroni.patronictl("switchover", scope, `--leader=${leader.name}`, `--candidate=${replica.name}`, "--force");
  await orders.add("after the switchover", await patroni.replicating(replica));
}

/** One of the members leads the others when its turn comes. */
async function killMembersInTurn({ quorate, patroni, orders }: Stage): Promise<void> {
  const roles = await patroni.replicating();
  const { leader } = roles;
  const [timeline, logged] = [await leader.timeline(), leader.log.length];
  for (const member of quorate.members) {
    await member.stop("SIGKILL");
    const enough = leader.renewals + 2; // the first one may have been answered before
    await until("renewals of the leader's lock", async () => leader.renewals >= enough || undefined);
    await orders.add("without a member", roles);
    await quorate.restart(member);
  }
  if ((await leader.timeline()) !== timeline) {
    throw new Error(`there was another promotion; the leader logged:\n${leader.log.slice(logged)}`);
  }
}

async function killLeader({ patroni, orders }: Stage): Promise<void> {
  const { leader, replica } = await patroni.replicating();
  await leader.kill();
  await until("a promotion", async () => (await replica.isWritable()) || undefined);
  await orders.expectAll(replica);
  leader.start();
  await orders.add("after the takeover", await patroni.replicating(replica));
}

async function killAllMembers({ quorate, patroni, orders }: Stage): Promise<void> {
  const { leader } = await patroni.replicating();
  await Promise.all(quorate.members.map((member) => member.stop("SIGKILL")));
  await until("a leader that steps down", async () => !(await leader.isWritable()) || undefined);
  await Promise.all(quorate.members.map((member) => quorate.restart(member)));
  await orders.add("after the outage", await patroni.replicating());
}
