// A seeded search for a violation of the rule in oracle.ts. SEED selects the first seed, and ARCHIVE_SEEDS their number.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ObjectStore, openObjectStore } from "@quorate/backup";
import { SimulatedRandom } from "@quorate/testkit";
import { beforeAll, it, onTestFinished, vi } from "vitest";
import { events, recover, twoDamages } from "./events.js";
import { checkDeletion, demand } from "./oracle.js";
import { makeRepeatable } from "./time.js";
import { World } from "./world.js";

const first = Number(process.env.SEED ?? 1);
const count = Number(
  process.env.ARCHIVE_SEEDS ?? (process.env.SEED ? 1 : process.env.QUORATE_TESTS === "quick" ? 2 : 8),
);
const eventsPerSeed = 7;

/** The real S3 client, at a server that answers a deletion as Google's does for a missing object. */
let responses404: ObjectStore;

beforeAll(async () => {
  const server = createServer((_, response) => response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const credentials = { accessKeyId: "KEY", secretAccessKey: "secret" };
  responses404 = openObjectStore("s3://bucket", { endpoint, credentials, region: "us-east-1" });
  return () => {
    responses404.close?.();
    server.close();
  };
});

it.each(Array.from({ length: count }, (_, n) => first + n))("finds no violation with seed %i", async (seed) => {
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
  onTestFinished(makeRepeatable(new SimulatedRandom(~seed)));
  const world = new World(seed, responses404);
  let violation: string | undefined;
  world.bucket.onDelete = (object) => {
    violation ??= checkDeletion(world, object);
  };
  try {
    await world.work(10);
    // A timeline has its first base for only three days, so the random events would seldom find it.
    if (seed % 2 === 0) {
      world.trace("== two objects of the first timeline are harmed");
      await twoDamages(world, true);
    }
    for (let left = eventsPerSeed; left >= 0; left--) {
      const [name, event] = left > 0 ? world.random.pick(Object.entries(events)) : (["the end", recover] as const);
      world.trace(`== ${name}`);
      await event(world).finally(() => demand(violation === undefined, violation ?? ""));
    }
  } catch (cause) {
    const objects = [...world.bucket.objects.values()].map(({ name, state }) => `${name} ${state}`).sort();
    if (count === 1) console.log([...world.log, ...objects].join("\n"));
    const event = world.log.findLast((line) => line.includes("=="));
    throw new Error(`${(cause as Error).message}\nat ${event}; SEED=${seed} prints the history`, { cause });
  }
});
