import { spawnSync } from "node:child_process";
import { isKnownV8 } from "@quorate/common/internal";
import { expect, it } from "vitest";
import { flagWriter } from "../../../src/lifecycle/process/v8-flags.js";

const settings = {
  turbofanCalls: 1000,
  heapGrowthPercent: 35,
  growsYoungGeneration: true,
  runsTurbofan: true,
  defersCompilers: false,
  collectsInSteps: false,
};

it("knows this version of V8", () => {
  expect(isKnownV8, "check the flags and decision 0061 against the new version's source").toBe(true);
});

it("changes only four flags after the start", () => {
  const flags: string[] = [];
  const write = flagWriter((flag) => flags.push(flag));
  write(settings);
  expect(flags.splice(0)).toContain("--invocation-count-for-turbofan=1000");
  write(settings);
  expect(flags).toEqual([]);
  const paused = { runsTurbofan: false, defersCompilers: true };
  write({ turbofanCalls: 1, heapGrowthPercent: 20, growsYoungGeneration: false, ...paused, collectsInSteps: true });
  expect(flags).toEqual([
    "--heap-growing-percent=20",
    "--semi-space-growth-factor=1",
    "--battery-saver-mode",
    "--minimum-invocations-before-optimization=2147483647",
  ]);
});

it("keeps code that was optimized for short-lived objects through full collections", () => {
  const script = `
    import { flagWriter } from "${new URL("../../../dist/lifecycle/process/v8-flags.js", import.meta.url)}";
    if (process.argv[1] === "set") flagWriter()(${JSON.stringify(settings)});
    class Reader { constructor(at) { this.at = at; } }
    const read = (reader) => reader.at;
    %PrepareFunctionForOptimization(read);
    const use = () => read(new Reader(1));
    for (let i = 0; i < 20; i++) use();
    %OptimizeFunctionOnNextCall(read);
    use();
    for (let i = 0; i < 10; i++) gc();
    console.log(%ActiveTierIsTurbofan(read));`;
  const flags = ["--allow-natives-syntax", "--expose-gc", "--input-type=module", "-e", script];
  const isKept = (mode: string) => spawnSync(process.execPath, [...flags, mode], { encoding: "utf8" }).stdout;
  expect([isKept("unset"), isKept("set")]).toEqual(["false\n", "true\n"]);
});

it("sets flags that V8 accepts, and that pause and resume the compilers", () => {
  const script = `
    import { flagWriter } from "${new URL("../../../dist/lifecycle/process/v8-flags.js", import.meta.url)}";
    const write = flagWriter();
    const hot = (x) => JSON.stringify(x).length;
    const callAll = Array.prototype.forEach.bind(Array(200_000).fill(1), hot);
    console.log(JSON.stringify([{ defersCompilers: true }, { runsTurbofan: false }, {}].map((changes) => {
      write({ ...${JSON.stringify(settings)}, ...changes });
      callAll();
      return %ActiveTierIsTurbofan(hot) ? "turbofan" : %ActiveTierIsMaglev(hot) ? "maglev" : "neither";
    })));`;
  const flags = ["--allow-natives-syntax", "--no-concurrent-recompilation", "--input-type=module"];
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, "-e", script], { encoding: "utf8" });
  expect([stdout, stderr]).toEqual(['["neither","maglev","turbofan"]\n', ""]);
});
