// pnpm bench connections [--peer PATH] [--most 10000] [--rounds 3] [--json FILE]
//
// TLS connections with a watch each: how many a member holds under a memory limit, and the CPU time until all of a burst are
// served under a CPU limit. Needs root, Go, openssl and 12,000 open files. The exit status is 1 if a client was not served.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytesOf, cpuSecondsOf, memberBinary } from "@quorate/tests-harness";
import { type Burst, connectionsText, type Held } from "./report.ts";
import { conditions, onStage, prepareTools, save } from "./stage.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { peer: text, most: text, rounds: text, json: text } });
const [most, rounds] = [Number(values.most ?? 10_000), Number(values.rounds ?? 3)];
if (![most, rounds].every((count) => Number.isInteger(count) && count > 0)) {
  console.error("--most and --rounds must be whole numbers above 0");
  process.exit(2);
}
const facts = conditions(values.peer);
const tools = prepareTools();

function hold(mebibytes: number, count: number): Promise<Held> {
  const limits = { memoryBytes: mebibytes * 2 ** 20 };
  return onStage({ binary: memberBinary(), tools, limits }, async ({ member, run }) => {
    const startBytes = anonymousBytesOf(member.pid);
    const held = await run("hold", count);
    await sleep(5000);
    const idleBytes = anonymousBytesOf(member.pid);
    const written = await run("write", count);
    const writtenLarge = await run("write-large", count);
    return {
      mebibytes,
      count,
      held,
      written,
      writtenLarge,
      startBytes,
      idleBytes,
      usedBytes: anonymousBytesOf(member.pid),
    };
  });
}

function burst(binary: string): Promise<Burst> {
  const [count, millicores] = [Math.min(1200, most), 200];
  return onStage({ binary, tools, limits: { millicores } }, async ({ member, run }) => {
    const before = cpuSecondsOf(member.pid);
    const served = await run("reconnect", count);
    return { count, millicores, served, cpuSeconds: cpuSecondsOf(member.pid) - before };
  });
}

const held = [await hold(256, Math.min(1500, most)), await hold(1024, most)];
const [quorate, peer]: [Burst[], Burst[]] = [[], []];
for (let round = 0; round < rounds; round++) {
  // Both sides run at once, because the speed of a machine drifts. Their limits keep them apart.
  const [own, other] = await Promise.all([burst(memberBinary()), values.peer && burst(values.peer)]);
  quorate.push(own);
  if (other) peer.push(other);
}
const result = { ...facts, held, bursts: { quorate, peer } };
console.log(connectionsText(result));
save(values.json, result);
if (held.some(({ written, count }) => written < count) || quorate.some(({ served, count }) => served < count))
  process.exitCode = 1;
