import { createClient, text } from "@quorate/client";

await using client = createClient({ endpoints: process.env.ENDPOINTS ?? "http://127.0.0.1:2379" });
const election = client.election("scheduler");

// The function runs whenever this candidate is elected. Returning resigns, and after a loss it campaigns again.
await election.lead("host-a", async (leadership) => {
  leadership.signal.addEventListener("abort", () => console.error("leadership lost: stop the work"));
  // This write commits only while this candidate leads, however late it arrives.
  await client.transact((view) => view.put(client.text, "schedule", "by host-a"), { lock: leadership });
  const leader = await election.leader(); // any client can ask, or follow changes with `observe`
  console.log("leader:", leader && text.decode(leader.value));
});
console.log("leader:", await election.leader());
