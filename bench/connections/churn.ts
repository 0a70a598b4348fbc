// node bench/connections/churn.ts [--connections N] [--json FILE]
//
// A member's memory over short connections, probes and watches from distinct addresses. There is no memory limit, since
// that would force a plateau. Needs Go and openssl. The exit status is 1 if a client failed or memory has kept growing.
import { parseArgs } from "node:util";
import { anonymousBytesOf, memberBinary } from "@quorate/tests-harness";
import { churnText, growthOf } from "./report.ts";
import { conditions, onStage, prepareTools, save } from "./stage.ts";

const { values } = parseArgs({
  options: { connections: { type: "string", default: "1000000" }, json: { type: "string" } },
});
const samples = 100;
const step = Math.ceil(Number(values.connections) / samples);
if (!(step > 0)) throw new Error("--connections must be a positive number");
const facts = conditions();
const result = await onStage({ binary: memberBinary(), tools: prepareTools(), limits: {} }, async ({ member, run }) => {
  const startBytes = anonymousBytesOf(member.pid);
  const bytes: number[] = [];
  let failures = 0;
  while (bytes.length < samples) {
    failures += step - (await run("visit", step));
    const used = anonymousBytesOf(member.pid);
    console.error(`${bytes.push(used) * step} connections: ${Math.round(used / 2 ** 20)} MiB`);
  }
  return { ...facts, connections: samples * step, failures, startBytes, bytes };
});
console.log(churnText(result));
save(values.json, result);
const { addedBytes, noiseBytes } = growthOf(result);
if (result.failures !== 0 || addedBytes > noiseBytes) process.exitCode = 1;
