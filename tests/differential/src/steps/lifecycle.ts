// Actions that stop, start, replace or maintain members of Quorate. etcd takes no part in them.
import { setTimeout as sleep } from "node:timers/promises";
import { Compare, Compare_CompareResult, Compare_CompareTarget } from "@quorate/proto";
import type { MemberCondition } from "@quorate/proto/internal";
import { memberBinary, until } from "@quorate/tests-harness";
import { hangMs } from "../connection.js";
import { type Pair, password } from "../pair.js";
import { Server } from "../server.js";
import { asRoot, closeStreams, compareEvents, type Step, type StepContext } from "../world.js";
import { deleteRange, put, range, txn } from "./kv.js";
import { longTtls } from "./leases.js";
import { putOp } from "./requests.js";

const patiently = { everyMs: 50, withinMs: hangMs };

/** Ordinary requests, while an action is in progress. */
async function traffic(context: StepContext, count: number): Promise<void> {
  const { world, pair, data } = context;
  for (let done = 0; done < count; done++) {
    await data.pick([put, put, put, range, txn, deleteRange])(asRoot(context, data.pick(pair.quorate.running)));
    await compareEvents(world);
  }
}

async function stop({ world, pair }: StepContext, members: readonly Server[], signal: "SIGTERM" | "SIGKILL") {
  await closeStreams(world, ({ caller }) => members.includes(caller.member));
  pair.trace.push(`${signal} to ${members.map(({ process }) => process.name).join(", ")}`);
  world.compactedOn = undefined;
  await Promise.all(members.map(({ process }) => process.stop(signal)));
}

async function start({ pair }: StepContext, members: readonly Server[]): Promise<void> {
  await pair.quorate.start(members);
  await pair.renewTokens();
}

/** An orderly restart of all members, which empties their write buffers and caches. */
export function restartWith(settings: Readonly<Record<string, string>>): Step {
  return async (context) => {
    const { quorate } = context.pair;
    await stop(context, quorate.members, "SIGTERM");
    Object.assign(quorate.environment, settings);
    await start(context, quorate.members);
  };
}

/** Kills all members, or one, which then misses some writes. A write is in flight, and at times a defragmentation. */
export const kill: Step = async (given) => {
  const context = asRoot(given);
  const { world, pair, data, caller } = context;
  const victims = data.chance(0.3) ? pair.quorate.members : [caller.member];
  await closeStreams(world, (stream) => victims.includes(stream.caller.member));
  // The comparison lets the write take effect only once, so it can be repeated if its outcome is unknown.
  const key = data.pick(world.keys);
  const isUnwritten = Compare.create({
    key,
    target: Compare_CompareTarget.MOD,
    result: Compare_CompareResult.LESS,
    targetUnion: { kind: "modRevision", value: pair.revision + 1n },
  });
  const write = {
    compare: [isUnwritten],
    success: [putOp({ key, value: data.value({ bytesMax: world.valueBytesMax }) })],
  };
  const token = pair.tokensOf("root").quorate;
  pair.note("Txn in flight", write, caller);
  const defragmenting = data.chance(0.3) && caller.member.connection.call("Defragment", {}, { token });
  const writing = caller.member.connection.call("Txn", write, { token });
  await sleep(data.logarithmic(30));
  await stop(context, victims, "SIGKILL");
  const [written] = await Promise.all([writing, defragmenting]);
  const hasQuorum = pair.quorate.running.length > 0;
  if (hasQuorum) await pair.quorate.catchUp();
  else await pair.quorate.start(victims);
  if (written.error !== undefined) {
    // Until both sides have the write, their revisions may differ, so this login is not compared.
    const { connection } = pair.quorate.running[0] as Server;
    const login = pair.isAuthEnabled ? await connection.must("Authenticate", { name: "root", password }) : undefined;
    await connection.must("Txn", write, { token: login?.token });
  }
  const expected = await pair.etcd.connection.call("Txn", write, { token: pair.tokensOf("root").etcd });
  pair.compare("Txn", write, expected, written.error === undefined ? written : expected);
  if (!hasQuorum) return pair.renewTokens();
  await traffic(context, data.int(0, 80));
  await start(context, victims);
};

export const defragment: Step = async (context) => {
  const { pair } = context;
  const members = pair.quorate.members;
  await Promise.all([...members.map((member) => pair.operate(member, "Defragment", {})), traffic(context, 10)]);
};

/** What a member reports of itself. */
export async function conditionOf(pair: Pair, member: Server, rpc: "IntegrityStatus" | "BackupStatus") {
  const { header, members } = await pair.operate(member, rpc, {});
  return members.find(({ memberId }) => memberId === header?.memberId) as MemberCondition;
}

export const scrub: Step = async (context) => {
  const { pair } = context;
  for (const member of pair.quorate.members) await pair.operate(member, "Scrub", {});
  await traffic(context, 10);
  for (const member of pair.quorate.members) {
    const finished = async () => {
      const { integrity } = await conditionOf(pair, member, "IntegrityStatus");
      return integrity?.scrubbing === false && integrity;
    };
    const { scrubError, corruption, walCorruption, scrubTimeUs } = await until("a scrub", finished, patiently);
    const problem = scrubError || corruption || walCorruption || (scrubTimeUs === 0n && "no success is recorded");
    if (problem) throw new Error(`a scrub failed: ${member.process.name}: ${problem}`);
  }
};

/** Adds a learner, promotes it, makes it the leader, and removes an old member. */
export const replaceMember: Step = async (context) => {
  const { world, pair, caller } = context;
  const { quorate } = pair;
  const old = caller.member;
  const idOf = (member: Server) => member.memberId(pair.tokensOf("root").quorate);
  const newcomer = new Server(await quorate.cluster.prepareNewcomer());
  const peerURLs = [newcomer.process.advertisedPeerUrl];
  const ID = (await pair.operate(old, "MemberAdd", { peerURLs, isLearner: true })).member?.ID ?? 0n;
  await quorate.catchUp();
  newcomer.start();
  await traffic(context, 10);
  await newcomer.process.waitForPort(newcomer.process.clientPort);
  await until("the promotion", () => pair.operate(old, "MemberPromote", { ID }), patiently);
  quorate.members.push(newcomer);
  await quorate.catchUp();
  await pair.renewTokens();
  const moveLeader = () => Promise.any(quorate.members.map((one) => pair.operate(one, "MoveLeader", { targetID: ID })));
  await until("the new member to lead", moveLeader, patiently);
  await quorate.catchUp();
  await closeStreams(world, (stream) => stream.caller.member === old);
  const oldId = await idOf(old);
  old.process.explain("exit");
  await pair.operate(newcomer, "MemberRemove", { ID: oldId });
  await quorate.discard(old);
  await quorate.catchUp();
  world.compactedOn = undefined;
};

/** Upgrades one member to this checkout. */
export const upgrade: Step = async (context) => {
  const { world, pair, data } = context;
  const [member] = world.outdated;
  if (member === undefined) return;
  if (world.outdated.size === 1) {
    // The last outdated member stores leased, compressible values, and reads them only once it is upgraded.
    await closeStreams(world);
    const caller = { user: "root", member };
    const lease = data.leaseId();
    await pair.call("LeaseGrant", { ID: lease, TTL: data.pick(longTtls) }, caller);
    for (let index = 0; index < 20; index++) {
      const key = Buffer.concat([data.pick(world.keys), Buffer.from(`/leased/${index}`)]);
      await pair.call("Put", { key, lease, value: data.value({ bytes: data.int(2048, 9000) }) }, caller);
    }
  }
  await stop(context, [member], "SIGTERM");
  member.process.replaceBinary(memberBinary());
  world.outdated.delete(member);
  await start(context, [member]);
  pair.reach.count("actions", `upgrade from ${world.release}`);
};
