import { openReplica } from "@quorate/replica";

let total = 0;
const replica = await openReplica({
  directory: "data/a",
  name: "a",
  members: { a: "127.0.0.1:7391" }, // for three members: list all three, and run this once for each name
  machine: { apply: (add: number) => (total += add), snapshot: () => total, restore: (saved: number) => (total = saved) },
});
console.log(await replica.propose(5)); // on any member; resolves to apply's result
console.log(await replica.propose(2));
console.log(await replica.read(() => total)); // linearizable
await replica.close(); // or declare it with `await using`
