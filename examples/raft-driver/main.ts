// A counter that three members replicate. They share this process, but only talk over TCP.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { MemberId } from "@quorate/common";
import { type Member, startMember } from "./member.ts";

const directory = mkdtempSync(`${tmpdir()}/counter-`);
const voters = [1n, 2n, 3n] as MemberId[];
const running = new Map<MemberId, Member>();
const drivers = () => [...running.values()].map((member) => member.driver);
const values = () => drivers().map((driver) => driver.counter.value);
let request = 0;

async function start(id: MemberId): Promise<Member> {
  const member = await startMember(id, voters, `${directory}/${id}`);
  running.set(id, member);
  const addresses = [...running.values()].map(({ address }) => address);
  for (const { network } of running.values()) network.setPeers(addresses);
  return member;
}

async function stop(id: MemberId): Promise<void> {
  await running.get(id)?.stop();
  running.delete(id);
}

/** Resolves when every running member has applied the addition. */
async function add(amount: number): Promise<void> {
  request += 1;
  for (let polls = 0; drivers().some(({ counter }) => counter.request < request); polls++) {
    if (polls % 100 === 0) drivers()[0]?.propose({ request, amount });
    await sleep(5);
  }
}

for (const id of voters) await start(id);
await add(5);
console.log("three members:", ...values());

const leader = drivers().find(({ node }) => node.leader !== undefined)?.node.leader ?? (1n as MemberId);
await stop(leader);
for (let count = 0; count < 25; count++) await add(1);
console.log("without the leader:", ...values());

// The others have compacted the entries that this member missed.
const returned = await start(leader);
await add(10);
console.log("after its return:", ...values());
console.log("it received a snapshot:", returned.driver.snapshotsReceived > 0);

for (const id of voters) await stop(id);
for (const id of voters) await start(id);
await add(2);
console.log("after a restart of all:", ...values());

for (const id of voters) await stop(id);
rmSync(directory, { recursive: true });
