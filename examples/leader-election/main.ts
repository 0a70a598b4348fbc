// Two workers elect a leader on an embedded cluster, which loses one of its members meanwhile.
import { createClient } from "@quorate/client";
import { startCluster } from "quorate";

await using cluster = await startCluster({ size: 3 });

// Each worker has its own client and lease. If it dies, the lease expires and the next one leads.
await using ann = createClient({ endpoints: cluster.endpoints });
await using annsLease = await ann.leases.hold({ ttlSeconds: 30 });
await using bob = createClient({ endpoints: cluster.endpoints });
await using bobsLease = await bob.leases.hold({ ttlSeconds: 30 });

async function currentLeader(): Promise<string> {
  return new TextDecoder().decode((await bob.election("scheduler").leader())?.value);
}

const annLeads = await ann.election("scheduler").campaign(annsLease, "ann");
// A leader must stop its work when this signal is aborted.
annLeads.signal.throwIfAborted();
console.log("elected:", await currentLeader());

// The election is replicated state, so it outlasts the cluster's own Raft leader.
await (await cluster.leader()).kill();
await cluster.leader();
console.log("after a member crashed:", await currentLeader());

const bobWaits = bob.election("scheduler").campaign(bobsLease, "bob");
await annLeads.resign();
const bobLeads = await bobWaits;
console.log("after ann resigned:", await currentLeader());
// The revision is a fencing token: a resource can refuse writes from an earlier leader.
console.log("the fencing token grew:", bobLeads.revision > annLeads.revision);
await bobLeads.resign();
