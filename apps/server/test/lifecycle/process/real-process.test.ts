import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";

const built = new URL("../../../dist/lifecycle/process/real-process.js", import.meta.url);
const program = `import { realProcessContext } from ${JSON.stringify(built.href)};
realProcessContext().onUncaught((error) => console.log(error.message));
void Promise.reject(new Error("broken"));`;

describe("an error in a callback of a promise", () => {
  it.each(["throw", "warn", "none"])("is told once with --unhandled-rejections=%s", (mode) => {
    const words = [`--unhandled-rejections=${mode}`, "--input-type=module", "--eval", program];
    expect(spawnSync(process.execPath, words, { encoding: "utf8" }).stdout).toBe("broken\n");
  });
});
