// The time without writes after `kill -9` of the leader, at default timing:
// `pnpm bench failover [--peer PATH] [--rounds N] [--members 3,5] [--json FILE]`.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary, Server } from "../server.mjs";
import { inTurns } from "../turns.mjs";

type Member = { client: string; stop(signal: string): Promise<void> };
type Side = { side: string; binary: string };

const writeEveryMs = 10;
const warmUpMs = 1000;
const gapMsMax = 15_000;

const { values } = parseArgs({
  options: {
    peer: { type: "string" },
    rounds: { type: "string", default: "5" },
    members: { type: "string", default: "3,5" },
    json: { type: "string" },
  },
});
const rounds = Number(values.rounds);
const sizes = values.members.split(",").map(Number);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds must be a positive integer");
if (!sizes.every((size) => Number.isInteger(size) && size >= 3)) throw new Error("--members must be 3 or more");

/** A request through the JSON gateway. */
async function post<Response>(member: Member, path: string, request: object, signal?: AbortSignal): Promise<Response> {
  const response = await fetch(`${member.client}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(request),
    signal: signal ?? AbortSignal.timeout(gapMsMax),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
  return JSON.parse(text) as Response;
}

async function leaderOf(members: readonly Member[]): Promise<Member> {
  for (const member of members) {
    const status = await post<{ leader: string; header: { member_id: string } }>(member, "maintenance/status", {});
    if (status.leader === status.header.member_id) return member;
  }
  throw new Error("no member leads");
}

/**
 * Writes at a follower at a fixed rate, so that a request lost with the leader holds up no other.
 * Linearizable reads at the leader make the followers confirm it, which is the slower case for Quorate.
 * @returns milliseconds from the kill to the first response to a write that was sent after the leader had exited.
 */
async function measureGap(members: readonly Member[], turn: number): Promise<number> {
  const leader = await leaderOf(members);
  const followers = members.filter((member) => member !== leader);
  const follower = followers[turn % followers.length] as Member;
  const over = new AbortController();
  const served = Promise.withResolvers<number>();
  const [key, ignore] = [btoa("failover"), (): void => {}];
  let phase: "before" | "killing" | "after" = "before";
  const writer = setInterval(() => {
    const counts = phase === "after";
    const signal = AbortSignal.any([over.signal]);
    if (phase === "before") post(leader, "kv/range", { key }, signal).catch(ignore);
    post(follower, "kv/put", { key, value: key }, signal).then(
      () => counts && served.resolve(performance.now()),
      ignore,
    );
  }, writeEveryMs);
  const limit = setTimeout(() => served.reject(new Error(`no write within ${gapMsMax} ms`)), warmUpMs + gapMsMax);
  try {
    await sleep(warmUpMs);
    phase = "killing";
    const killedAtMs = performance.now();
    await leader.stop("SIGKILL");
    phase = "after";
    return (await served.promise) - killedAtMs;
  } finally {
    clearInterval(writer);
    clearTimeout(limit);
    over.abort();
  }
}

async function sample(
  { side, binary }: Side,
  turn: number,
  options: { members: number; peerTls: boolean },
): Promise<number> {
  const server = new Server(side, binary, options);
  const interrupted = (): void => {
    server.destroyNow();
    process.exit(130);
  };
  process.once("SIGINT", interrupted).once("SIGTERM", interrupted);
  try {
    await server.start();
    return await measureGap(await server.prepare(), turn);
  } finally {
    await server.destroy();
    process.off("SIGINT", interrupted).off("SIGTERM", interrupted);
  }
}

function median(samples: readonly number[]): number {
  const sorted = samples.toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] as number) + (sorted[sorted.length >> 1] as number)) / 2;
}

const sides: Side[] = [{ side: "quorate", binary: quorateBinary }];
if (values.peer !== undefined) sides.push({ side: "peer", binary: values.peer });
const rows = [];
for (const members of sizes) {
  for (const peerTls of [false, true]) {
    const measure = (side: Side, turn: number): Promise<number> => sample(side, turn, { members, peerTls });
    const [quorateMs, peerMs] = (await inTurns(sides, rounds, measure)) as [number[], number[]?];
    const ratio = peerMs && median(quorateMs.map((ms, turn) => ms / (peerMs[turn] as number)));
    rows.push({ members, peerTls, quorateMs, peerMs, ratio });
    const title = `${members} members${peerTls ? ", peer TLS" : ""}`.padEnd(20);
    const compared = peerMs === undefined ? "" : `, peer ${median(peerMs).toFixed(0)} ms, ratio ${ratio?.toFixed(2)}`;
    console.log(`${title} Quorate ${median(quorateMs).toFixed(0)} ms${compared}`);
  }
}
if (values.json !== undefined) {
  const peer = values.peer && versionOf(values.peer);
  const conditions = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer };
  writeFileSync(values.json, `${JSON.stringify({ ...conditions, rounds, rows }, undefined, 2)}\n`);
}
