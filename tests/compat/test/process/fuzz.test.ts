import { setTimeout as sleep } from "node:timers/promises";
import { checkoutLauncher, MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { throwAt } from "../../src/fuzz/throw-at.js";
import { parseExposition } from "../../src/http/exposition.js";

const seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 2);
const inputsPerRound = 500;
/** Keys and leases that nearly right requests have made, and code that V8 has compiled since. */
const growthBytes = 12_000_000;
const collector = new URL("../fixtures/collect-garbage.mjs", import.meta.url).href;

/**
 * What the member says that it holds: the least of several looks, each after its garbage was
 * collected.
 */
async function look(member: MemberProcess): Promise<{ heap: number; descriptors: number }> {
  const least = { heap: Number.POSITIVE_INFINITY, descriptors: Number.POSITIVE_INFINITY };
  for (let i = 0; i < 10; i++) {
    process.kill(member.pid as number, "SIGUSR2");
    await sleep(100); // a signal is heard when it is heard
    const { samples } = parseExposition(await (await fetch(`${member.clientUrl}/metrics`)).text());
    least.heap = Math.min(least.heap, samples.get("go_memstats_alloc_bytes") ?? Number.NaN);
    least.descriptors = Math.min(least.descriptors, samples.get("process_open_fds") ?? Number.NaN);
  }
  return least;
}

it(`survives whatever comes to its port, and holds nothing of it: SEED=${seed} ROUNDS=${rounds}`, {
  timeout: 60_000 + rounds * 60_000,
}, async () => {
  await using member = await MemberProcess.launch({
    flags: ["--log-level=panic"],
    binary: checkoutLauncher,
    environment: { NODE_OPTIONS: `--expose-gc --import ${collector}` },
  });
  await member.waitForPort(member.clientPort);
  await throwAt(member.clientPort, { seed: 0, count: inputsPerRound }); // what is made once is made now
  const before = await look(member);
  for (let round = 0; round < rounds; round++) {
    await throwAt(member.clientPort, { seed: seed + round, count: inputsPerRound });
    expect(member.isRunning, `seed ${seed + round}: ${member.log}`).toBe(true);
    const put = await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' });
    expect(put.status, `seed ${seed + round}: ${await put.text()}`).toBe(200);
  }
  const after = await look(member);
  expect(after.heap).toBeLessThan(before.heap + growthBytes);
  expect(after.descriptors).toBeLessThanOrEqual(before.descriptors + 5);
});
