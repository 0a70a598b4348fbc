// Runs the process tests of --join against clusters of the previous release.
import { spawnSync } from "node:child_process";
import { releasedBinaryOrSkip } from "@quorate/tests-chaos";

const env = { ...process.env, RELEASED_BINARY: releasedBinaryOrSkip("ee92b513", "joining a released cluster") };
const words = ["--filter", "@quorate/server", "exec", "vitest", "run", "test/lifecycle/join/processes.test.ts"];
process.exit(spawnSync("pnpm", words, { env, stdio: "inherit" }).status ?? 1);
