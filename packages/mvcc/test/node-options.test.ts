import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";

it("keeps the application's Node options out of its threads", () => {
  const directory = mkdtempSync(`${tmpdir()}/node-options-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const preload = (name: string) =>
    `--import=data:text/javascript,${encodeURIComponent(`(await import("node:fs")).writeSync(1, "${name} ")`)}`;
  const program = `const { openKeyValueStore } = await import(${JSON.stringify(import.meta.resolve("../dist/index.js"))});
    const store = openKeyValueStore(${JSON.stringify(`${directory}/db`)});
    await store.put("a", "1");
    await store.close();`;
  const env = { NODE_OPTIONS: preload("variable") };
  const output = execFileSync(process.execPath, [preload("argument"), "--input-type=module", "-e", program], { env });
  expect(String(output)).toBe("variable argument ");
});
