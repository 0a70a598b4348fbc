// node bench/archive/check-memory.ts
//
// Fails if the memory of `backup list` grows with the number of objects, or if a member with 128 MiB does not survive
// the upload of a base and retention. It needs root.
import { ok } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { type ObjectInfo, openObjectStore } from "@quorate/backup";
import { check } from "@quorate/tests-harness";
import { generate } from "./generate.ts";
import { runRetention, runTool } from "./measure.ts";
import { environment } from "./minio.ts";
import { serveBucket } from "./mock-bucket.ts";

const growthMiBMax = 10;
const segmentsOfThreeDays = 250_000;

Object.assign(process.env, environment);
await using stack = new AsyncDisposableStack();
const directory = mkdtempSync(join(tmpdir(), "quorate-archive-"));
stack.defer(() => rmSync(directory, { recursive: true }));
const archive = await generate(directory, { hours: 1, busyHours: 1, spacingSeconds: 2.3 });
const files: ObjectInfo[] = await Readable.from(openObjectStore(`file://${archive.objects}`).list("")).toArray();
const serve = async (served: readonly ObjectInfo[]) =>
  stack.use(await serveBucket(archive.objects, served, 1)).endpoint;

// A listing reads no segment, so names are enough.
const last = (files.at(-1) as ObjectInfo).name;
const [index = 0, revision = 0, timeMs = 0] = (/(\d+)-r(\d+)-t(\d+)/.exec(last) ?? []).slice(1).map(Number);
const later = Array.from({ length: segmentsOfThreeDays }, (_, n) => {
  const mark = `${String(index + n + 1).padStart(16, "0")}-r${revision}-t${timeMs + 1100 * n}`;
  return { name: `${dirname(last)}/${mark}-f${index + n + 1}-00000000.qb`, bytes: 30_000 };
});

await check("the memory of a listing does not grow with the archive", async () => {
  const small = await runTool("list", { ...archive, revision }, await serve(files));
  const large = await runTool("list", { ...archive, revision }, await serve([...files, ...later]));
  const figures = `${small.peakMiB.toFixed(0)} MiB for an hour, ${large.peakMiB.toFixed(0)} MiB for three days`;
  ok(large.peakMiB - small.peakMiB <= growthMiBMax, figures);
  return figures;
});

await check("a member with 128 MiB uploads a base and applies retention", async () => {
  const member = await runRetention(archive, { endpoint: await serve(files), limitMiB: 128, expires: true });
  return `${member.peakMiB.toFixed(0)} MiB`;
});
