// Start times of embedded members: `pnpm bench embed [ROUNDS]`. CPU time is that of all threads.
import { createRequire } from "node:module";

type Started = { stop(): Promise<void> };
const { startCluster, startMember } = createRequire(import.meta.url)("../..") as Record<
  "startMember" | "startCluster",
  () => Promise<Started>
>;
const rounds = Number(process.argv[2] ?? 11);

async function measure(start: () => Promise<Started>): Promise<{ wallMs: number; cpuMs: number }> {
  const [beganMs, before] = [performance.now(), process.cpuUsage()];
  const started = await start();
  const [wallMs, { user, system }] = [performance.now() - beganMs, process.cpuUsage(before)];
  await started.stop();
  return { wallMs, cpuMs: (user + system) / 1000 };
}

async function report(name: string, start: () => Promise<Started>, count: number): Promise<void> {
  const samples: Awaited<ReturnType<typeof measure>>[] = [];
  for (let round = 0; round < count; round++) samples.push(await measure(start));
  const median = (key: "wallMs" | "cpuMs"): number =>
    Math.round(samples.map((sample) => sample[key]).sort((a, b) => a - b)[count >> 1] ?? 0);
  console.log(`${name.padEnd(36)} ${median("wallMs")} ms, CPU time ${median("cpuMs")} ms`);
}

await report("startMember(), first in the process", startMember, 1);
await report(`startMember(), median of ${rounds}`, startMember, rounds);
await report(`startCluster(), median of ${rounds}`, startCluster, rounds);
