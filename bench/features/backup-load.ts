// pnpm bench backup-load [--rounds 15] [--seconds 3] [--members 1]
//
// Put throughput and p99 latency with continuous backup to a directory, against the same build without it. The servers run side by side
// and get their bursts interleaved, in rotating order. Prints the median ratio of the rounds with its quartiles. A second server without
// backup shows the noise. The promise is a throughput of at least 0.9, and a p99 of at most 1.1.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

type Result = { perSecond: number; p99us: number; cpuUs: number };

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({ options: { rounds: given("15"), seconds: given("3"), members: given("1") } });
const warmUpRounds = 1;
/** Lets the uploader finish, so that its work does not fall into another server's burst. */
const pauseMs = 1200;

const archive = mkdtempSync(`${tmpdir()}/quorate-bench-archive-`);
const serve = (name: string, environment: Record<string, string>) => ({
  name,
  server: new Server("quorate", quorateBinary, { members: Number(values.members), environment }),
  results: [] as Result[],
});
const baseline = serve("without backup", {});
const backedUp = serve("with backup", { ETCD_BACKUP_URL: `file://${archive}` });
const sides = [baseline, serve("without backup, again", {}), backedUp];

const cpuUsOf = (server: Server): number =>
  Object.values<number>(server.cpuByThread()).reduce((sum, us) => sum + us, 0);

function quartiles(numbers: readonly number[]): number[] {
  const sorted = numbers.toSorted((a, b) => a - b);
  return [0.5, 0.25, 0.75].map((share) => sorted[Math.round(share * (sorted.length - 1))] as number);
}

try {
  for (const { server } of sides) await server.start();
  for (let round = 0; round < warmUpRounds + Number(values.rounds); round++) {
    for (const side of [...sides.slice(round % sides.length), ...sides.slice(0, round % sides.length)]) {
      const before = cpuUsOf(side.server);
      const result = await runLoad({
        op: "put",
        ports: side.server.ports,
        seconds: Number(values.seconds),
        keys: 10_000,
        warmSeconds: 0,
      });
      if (result.errors > 0) throw new Error(`${result.errors} puts failed`);
      await setTimeout(pauseMs);
      if (round >= warmUpRounds) side.results.push({ ...result, cpuUs: (cpuUsOf(side.server) - before) / result.done });
    }
  }
  for (const { name, results } of sides) {
    const figures = (["perSecond", "p99us", "cpuUs"] as const).map((kind) => {
      const ratios = results.map((result, round) => result[kind] / (baseline.results[round] as Result)[kind]);
      const [median, low, high] = quartiles(ratios).map((ratio) => ratio.toFixed(2));
      return `${quartiles(results.map((result) => result[kind]))[0]?.toFixed(0)} (ratio ${median}, ${low} to ${high})`;
    });
    console.log(`${name}: puts/s ${figures[0]}, p99 us ${figures[1]}, CPU us per put ${figures[2]}`);
  }
  const status = await fetch(`http://127.0.0.1:${backedUp.server.port}/quorate/v1/backup/status`, {
    method: "POST",
    body: "{}",
  });
  const { members } = (await status.json()) as { members: { backup: Record<string, unknown> }[] };
  console.log("backup at the end:", JSON.stringify(members.find(({ backup }) => backup.uploader === true)?.backup));
} finally {
  await Promise.all(sides.map(({ server }) => server.destroy()));
  rmSync(archive, { recursive: true });
}
