// pnpm bench connection-churn [--connections N] [--warm-up-minutes N] [--json FILE]
//
// A member's memory over short connections, probes and watches from distinct addresses. There is no memory limit, since
// that would force a plateau. Needs Go and openssl. The exit status is 1 if a client failed or memory has kept growing.
import { parseArgs } from "node:util";
import { anonymousBytesOf, memberBinary } from "@quorate/tests-harness";
import { churnText, growthOf } from "./report.ts";
import { conditions, onStage, prepareTools, save } from "./stage.ts";

/** Memory rises by design until the history for `top` is full, however fast the connections arrive. */
const historyMinutes = 15;
const { values } = parseArgs({
  options: {
    connections: { type: "string", default: "340000" },
    "warm-up-minutes": { type: "string", default: String(historyMinutes) },
    json: { type: "string" },
  },
});
const samples = 100;
const step = Math.ceil(Number(values.connections) / samples);
if (!(step > 0)) throw new Error("--connections must be a positive number");
const warmUpMinutes = Number(values["warm-up-minutes"]);
if (!(warmUpMinutes >= 0)) throw new Error("--warm-up-minutes must be zero or a positive number");
const facts = conditions();
const result = await onStage({ binary: memberBinary(), tools: prepareTools(), limits: {} }, async ({ member, run }) => {
  const startBytes = anonymousBytesOf(member.pid);
  const bytes: number[] = [];
  let failures = 0;
  const warmAtMs = performance.now() + warmUpMinutes * 60_000;
  while (performance.now() < warmAtMs) failures += step - (await run("visit", step));
  while (bytes.length < samples) {
    failures += step - (await run("visit", step));
    const used = anonymousBytesOf(member.pid);
    console.error(`${bytes.push(used) * step} connections: ${Math.round(used / 2 ** 20)} MiB`);
  }
  return { ...facts, warmUpMinutes, connections: samples * step, failures, startBytes, bytes };
});
console.log(churnText(result));
save(values.json, result);
const { addedBytes, noiseBytes } = growthOf(result);
const isWarm = warmUpMinutes >= historyMinutes;
if (!isWarm) console.log(`Growth is expected, and no failure, after a warm-up of less than ${historyMinutes} minutes.`);
if (result.failures !== 0 || (isWarm && addedBytes > noiseBytes)) process.exitCode = 1;
