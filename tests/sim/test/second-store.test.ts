import { expect, it } from "vitest";
import { grownBeginnings } from "../src/starts/beginnings.js";
import { Episodes } from "../src/starts/episodes.js";
import { runSecondStore, secondStores } from "../src/starts/second-store.js";

const seed = Number(process.env.SEED ?? 1);

it.each(grownBeginnings.flatMap((beginning) => secondStores.map((kind) => ({ beginning, kind }))))(
  `a $beginning cluster stops a second store unless it is intended: $kind (SEED=${seed})`,
  async ({ beginning, kind }) => {
    await using episodes = await Episodes.begin({ seed, beginning });
    await runSecondStore(episodes, kind);
    expect(episodes.hosts.all[0]?.id).not.toBe(1n);
  },
);
