// A counter that three members replicate. They share this process, but only talk over TCP.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { openReplica } from "@quorate/replica";

const directory = mkdtempSync(`${tmpdir()}/counter-`);
const [addressA = "", addressB = "", addressC = "", addressD = ""] = await freeAddresses(4);

async function openCounter(name: string, members: Record<string, string>) {
  let total = 0;
  const replica = await openReplica({
    directory: `${directory}/${name}`,
    name,
    members,
    machine: {
      apply: (amount: number) => (total += amount),
      snapshot: () => total,
      restore: (saved: number) => (total = saved),
    },
  });
  return { replica, add: (amount: number) => replica.propose(amount), get: () => replica.read(() => total) };
}

const members = { a: addressA, b: addressB, c: addressC };
let a = await openCounter("a", members);
const b = await openCounter("b", members);
const c = await openCounter("c", members);
console.log("added at a:", await a.add(5));
console.log("read at b and c:", await b.get(), await c.get());

await a.replica.close();
console.log("added without a:", await b.add(25));
a = await openCounter("a", members);
console.log("read at a after its restart:", await a.get());

const d = await openCounter("d", { ...members, d: addressD });
await a.replica.addMember("d", addressD);
await a.replica.removeMember("c");
console.log("added at the new member d:", await d.add(12));
console.log("members:", ...d.replica.members.map(({ name }) => name));

for (const { replica } of [a, b, c, d]) await replica.close();
rmSync(directory, { recursive: true });

/** A real cluster has fixed addresses. */
async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return addresses;
}
