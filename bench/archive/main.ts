// pnpm bench archive [--hours 72] [--busy-hours 72] [--spacing 2.3] [--keep DIRECTORY] [--minio] [--delay-ms 50]
//   [--steps list,restore,verify,retention,requests] [--extents whole,recent,base,empty] [--limit 128] [--seconds 120] [--json FILE]
//
// The tools and a member's retention on the archive of a Kubernetes cluster with 50 writes a second, a base every six hours and
// a segment every --spacing seconds. The latest point is the worst one, six hours after a base.
//   --busy-hours   only this many last hours have the full load, and each earlier segment has one write. That keeps the number
//                  of objects, and changes only `verify`. Generating a busy hour takes 10 s of CPU time and 120 MB.
//   --keep         keeps the archive there, for the next run
//   --minio        uploads the archive to a real MinIO, instead of serving it from a mock that delays each request
//   --extents      the whole archive, the objects from its newest base on, that base alone, or nothing, which the tools refuse
//   --limit        the member's memory in MiB, which needs root; 0 is none
//   --seconds      for how long `requests` counts those of a member with 50 writes a second
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { parseArgs } from "node:util";
import { type ObjectInfo, openObjectStore } from "@quorate/backup";
import { machineFacts, ownVersion } from "../machine.mjs";
import type { ArchiveRun } from "../report/archive.ts";
import { generate } from "./generate.ts";
import { runRetention, runTool } from "./measure.ts";
import { environment, startMinio } from "./minio.ts";
import { serveBucket } from "./mock-bucket.ts";
import { countRequests } from "./requests.ts";

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({
  options: {
    hours: given("72"),
    "busy-hours": { type: "string" },
    spacing: given("2.3"),
    keep: { type: "string" },
    minio: { type: "boolean" },
    "delay-ms": given("50"),
    steps: given("list,restore,verify,retention,requests"),
    extents: given("whole,recent,base,empty"),
    limit: given("128"),
    seconds: given("120"),
    json: { type: "string" },
  },
});
Object.assign(process.env, environment);

const directory = values.keep ?? mkdtempSync(join(tmpdir(), "quorate-archive-"));
const steps = values.steps.split(",");
const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion };
const [delayMs, limitMiB, seconds] = [Number(values["delay-ms"]), Number(values.limit), Number(values.seconds)];
const rows: ArchiveRun["rows"] = [];

try {
  const [hours, spacingSeconds] = [Number(values.hours), Number(values.spacing)];
  const archive = await generate(directory, {
    hours,
    busyHours: Number(values["busy-hours"] ?? hours),
    spacingSeconds,
  });
  const all: ObjectInfo[] = await Readable.from(openObjectStore(`file://${archive.objects}`).list("")).toArray();
  const base = all.findLast(({ name }) => name.includes("/base/")) as ObjectInfo;
  const indexOf = ({ name }: ObjectInfo): number => Number(/\/(\d{16})-/.exec(name)?.[1]);
  const extents: Readonly<Record<string, readonly ObjectInfo[]>> = {
    whole: all,
    recent: all.filter((object) => indexOf(object) >= indexOf(base)),
    base: all.filter((object) => indexOf(object) === indexOf(base)),
    empty: [],
  };
  console.log(`${archive.bases} bases and ${archive.segments} segments, ${(archive.bytes / 1e9).toFixed(2)} GB`);

  for (const extent of values.extents.split(",")) {
    const files = extents[extent];
    if (files === undefined) throw new Error(`there is no extent "${extent}"`);
    await using bucket = values.minio
      ? await startMinio(directory, archive.objects, files)
      : await serveBucket(archive.objects, files, delayMs);
    const { endpoint } = bucket;
    const revision = Number(/-r(\d+)-/.exec(files.at(-1)?.name ?? "")?.[1]);
    // Retention goes last, because it changes the archive.
    for (const step of (["list", "restore", "verify", "retention"] as const).filter((one) => steps.includes(one))) {
      // These extents omit objects, which a verification rightly reports as a failure.
      if (step === "verify" && (extent === "recent" || extent === "base")) continue;
      const figures =
        step === "retention"
          ? await runRetention(archive, { endpoint, limitMiB, expires: extent === "whole" })
          : await runTool(step, { ...archive, revision }, endpoint);
      const columns = [figures.seconds, figures.cpuSeconds, figures.peakMiB].map((value) =>
        value.toFixed(1).padStart(7),
      );
      console.log(
        `${step.padEnd(10)}${String(files.length).padStart(7)} objects ${columns[0]} s ${columns[1]} CPU s ${columns[2]} MiB`,
      );
      rows.push({ step, extent, objects: files.length, ...figures });
    }
  }

  const month = steps.includes("requests") ? await countRequests(archive, all, { delayMs, seconds }) : [];
  if (month.length > 0) console.table(month);
  const { busyHours, bases, segments, bytes } = archive;
  const run: ArchiveRun = {
    ...about,
    settings: { hours, busyHours, spacingSeconds, delayMs, limitMiB, seconds },
    archive: { bases, segments, bytes },
    rows,
    month,
  };
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
} finally {
  if (values.keep === undefined) rmSync(directory, { recursive: true });
}
