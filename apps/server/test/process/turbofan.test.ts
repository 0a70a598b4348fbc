import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

const tuning = new URL("../../dist/process/load-tuning.js", import.meta.url);

it.each([
  [256, [false, true]],
  [128, [false, false]],
])("with %d MiB, TurboFan compiles a hot function during and after a pause: %j", (mebibytes, expected) => {
  const script = `
    import { pauseTurbofan, tuneRuntime } from "${tuning}";
    tuneRuntime("light", { millicores: 2000, limitBytes: ${mebibytes * 2 ** 20} });
    const hot = (x) => JSON.stringify(x).length;
    const callAll = Array.prototype.forEach.bind(Array(200_000).fill(1), hot);
    console.log(JSON.stringify([true, false].map((isPaused) => {
      pauseTurbofan(isPaused);
      callAll();
      return %ActiveTierIsTurbofan(hot);
    })));`;
  const flags = ["--allow-natives-syntax", "--no-concurrent-recompilation", "--input-type=module"];
  expect(JSON.parse(execFileSync(process.execPath, [...flags, "-e", script], { encoding: "utf8" }))).toEqual(expected);
});
