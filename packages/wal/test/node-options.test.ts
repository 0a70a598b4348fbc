import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";

it("keeps the application's Node options out of its thread", () => {
  const directory = mkdtempSync(`${tmpdir()}/node-options-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const preload = (name: string) =>
    `--import=data:text/javascript,${encodeURIComponent(`(await import("node:fs")).writeSync(1, "${name} ")`)}`;
  const program = `const { openLog } = await import(${JSON.stringify(import.meta.resolve("../dist/index.js"))});
    const log = await openLog(${JSON.stringify(`${directory}/log`)});
    await log.append("a");
    await log.close();`;
  const env = { NODE_OPTIONS: preload("variable") };
  const output = execFileSync(process.execPath, [preload("argument"), "--input-type=module", "-e", program], { env });
  expect(String(output)).toBe("variable argument ");
});
