// The requests of a month with the default settings, from those of a member under load.
import { setTimeout } from "node:timers/promises";
import type { ObjectInfo } from "@quorate/backup";
import { createClient } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { until } from "@quorate/tests-harness";
import type { Generated } from "./generate.ts";
import { startMember } from "./measure.ts";
import { serveBucket } from "./mock-bucket.ts";
import { writesPerSecond } from "./workload.ts";

const monthSeconds = 30 * 86_400;
/** Dollars for 1,000 requests to S3 Standard in us-east-1. */
const prices = { PUT: 0.005, LIST: 0.005, GET: 0.0004, HEAD: 0.0004, DELETE: 0 };

export async function countRequests(
  archive: Generated,
  files: readonly ObjectInfo[],
  { delayMs, seconds }: Readonly<{ delayMs: number; seconds: number }>,
) {
  await using stack = new AsyncDisposableStack();
  const bucket = stack.use(await serveBucket(archive.objects, files, delayMs));
  // Bases and deletions are rare, and must not fall into the count.
  const flags = ["--backup-base-interval=10000h", "--backup-retention-age=20000h"];
  const member = await startMember(stack, archive, { endpoint: bucket.endpoint, limitMiB: 0, flags });
  const client = stack.use(createClient({ endpoints: [member.clientUrl] }));
  await member.waitForLog("uploading backups");
  // The first run of retention lists the archive as the start has done.
  const listings = bucket.requests.LIST ?? 0;
  await until("retention", () => (bucket.requests.LIST ?? 0) >= 2 * listings, { withinMs: 600_000 });
  await setTimeout(Math.min(seconds, 10) * 1000);
  const data = new DataGenerator(1);
  const before = { ...bucket.requests };
  const beganMs = performance.now();
  for (let n = 0; performance.now() < beganMs + seconds * 1000; n++) {
    await client.text.put(`key-${n % 300}`, data.text({ bytes: 500 }));
    await setTimeout(Math.max(0, beganMs + (n * 1000) / writesPerSecond - performance.now()));
  }
  const monthly = (kind: string): number =>
    (((bucket.requests[kind] ?? 0) - (before[kind] ?? 0)) * monthSeconds) / seconds;
  // On average 75 hours are retained. Retention lists them every hour, and the daily verification lists and reads them.
  const retained = (monthly("PUT") * 75) / 720;
  const counts = {
    PUT: monthly("PUT"),
    LIST: monthly("LIST") + ((720 + 2 * 30) * retained) / 1000,
    GET: monthly("GET") + 30 * retained,
    HEAD: monthly("HEAD"),
    DELETE: monthly("PUT"),
  };
  return (Object.keys(prices) as (keyof typeof prices)[]).map((kind) => ({
    kind,
    requests: Math.round(counts[kind]),
    dollars: Number(((counts[kind] * prices[kind]) / 1000).toFixed(2)),
  }));
}
