// Starts three replicas with the same schedule, disturbs some runs of their job, and counts the attempts of each run.
import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { startCluster } from "quorate";

/** What happens to the first attempt of each run. Every later attempt succeeds. */
const plan: [string, (pid: number, response: ServerResponse) => void][] = [
  ["nothing fails", (_, response) => response.end()],
  ["the job throws", (_, response) => response.writeHead(500).end()],
  ["its replica is paused", (pid) => process.kill(pid, "SIGSTOP")],
  ["its replica crashes", (pid) => process.kill(pid, "SIGKILL")],
  ["two replicas are left", (_, response) => response.end()],
];

await using cluster = await startCluster({ size: 1 });
const startMs = Date.now();
const runs = plan.map(([name, firstAttempt], index) => {
  return { name, firstAttempt, due: new Date(startMs + 1000 * (index + 1)).toISOString(), attempts: 0 };
});

await using service = createServer(({ headers }, response) => {
  const run = runs.find(({ due }) => due === headers["idempotency-key"]);
  if (run === undefined) return void response.writeHead(404).end();
  if (++run.attempts === 1) return run.firstAttempt(Number(headers["process-id"]), response);
  for (const replica of replicas) replica.kill("SIGCONT"); // A paused replica wakes up and finds its lock lost.
  response.end();
});
await once(service.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;

const words = [cluster.endpoints.join(","), url, ...runs.map(({ due }) => due)];
const replicas = [1, 2, 3].map(() => fork(new URL("replica.ts", import.meta.url), words));
const exits = await Promise.all(replicas.map((replica) => once(replica, "exit")));

for (const { name, attempts } of runs)
  console.log(`${name}: the job ran ${attempts === 1 ? "once" : `${attempts} times`}`);
console.log("replicas that finished their schedule:", exits.filter(([code]) => code === 0).length);
