// Two workers elect a leader on an embedded cluster, which loses one of its members meanwhile.
import { createClient } from "@quorate/client";
import { startCluster } from "quorate";

await using cluster = await startCluster({ size: 3 });

// Each worker has its own client. If it dies, its lease expires and the next one leads.
await using ann = createClient({ endpoints: cluster.endpoints });
await using bob = createClient({ endpoints: cluster.endpoints });

async function currentLeader(): Promise<string> {
  return new TextDecoder().decode((await bob.election("scheduler").leader())?.value);
}

// `lead` calls the function whenever the worker is elected, and resigns when it returns. After a loss it campaigns again.
const annsToken = await ann.election("scheduler").lead("ann", async ({ signal, revision }) => {
  console.log("elected:", await currentLeader());
  // The election is replicated state, so it outlasts the cluster's own Raft leader.
  await (await cluster.leader()).kill();
  await cluster.leader();
  // A leader must stop its work when this signal is aborted.
  signal.throwIfAborted();
  console.log("after a member crashed:", await currentLeader());
  return revision;
});

await bob.election("scheduler").lead("bob", async ({ revision }) => {
  console.log("after ann resigned:", await currentLeader());
  // The revision is a fencing token: a resource can refuse writes from an earlier leader.
  console.log("the fencing token grew:", revision > annsToken);
});
