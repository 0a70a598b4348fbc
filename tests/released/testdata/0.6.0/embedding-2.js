import { startCluster } from "quorate";

await using cluster = await startCluster({ size: 3 }); // on Node 22: try, finally and cluster.stop()

const first = await cluster.leader();
await cluster.isolate(first.index);
const second = await cluster.leader(); // elected by the other two
console.log(second === first); // prints: false

await cluster.heal();
await second.kill();
await cluster.leader();
await second.restart();
console.log(cluster.members.filter((member) => member.isRunning).length); // prints: 3
