// One replica of an application. Every replica has the same schedule, and the job asks a service to send a report.
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { runOnce } from "./run-once.ts";

const [endpoints = "", service = "", ...schedule] = process.argv.slice(2);
await using client = createClient({ endpoints });

for (const due of schedule.map((time) => new Date(time))) {
  await sleep(Math.max(0, due.getTime() - Date.now()));
  try {
    await runOnce(client, { name: "report", due }, async (signal) => {
      // The due time is the same in every attempt, so the service can recognize a repeated request.
      const headers = { "idempotency-key": due.toISOString(), "process-id": String(process.pid) };
      const response = await fetch(service, { method: "POST", headers, signal });
      if (!response.ok) throw new Error(`the service responded with status ${response.status}`);
    });
  } catch (error) {
    console.error(`this replica did not complete the run of ${due.toISOString()}: ${error}`);
  }
}
