import { runChaos } from "./chaos-loop.js";
import { finish } from "./finish.js";

const rounds = Number(process.env.CHAOS_ROUNDS ?? 20);
const size = Number(process.env.CHAOS_MEMBERS ?? 3);
const seed = Number(process.env.SEED ?? 1);
const faults = process.env.CHAOS_FAULTS?.split(",");
console.log(`chaos: ${rounds} rounds, ${size} members, faults ${faults?.join(", ") ?? "of all kinds"}, SEED=${seed}`);
const report = await runChaos({ rounds, seed, size, faults, print: (line) => console.log(line) });
finish("chaos", seed, report);
