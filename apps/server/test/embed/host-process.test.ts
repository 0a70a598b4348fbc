import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import { scratchDirectory } from "../lifecycle/process/scratch.js";

const run = promisify(execFile);
const root = join(import.meta.dirname, "../../../..");

describe("the process of an application", () => {
  it("is left as it was, hears nothing, and ends by itself after stop", async () => {
    const temporary = scratchDirectory();
    // The daemon would refuse to start with this variable, and would notify that socket.
    const env = {
      ...process.env,
      TMPDIR: temporary,
      ETCD_ELECTION_TIMEOUT: "never",
      NOTIFY_SOCKET: join(temporary, "init"),
    };
    const { stdout, stderr } = await run(process.execPath, [join(import.meta.dirname, "application.cjs")], { env });
    const { before, during } = JSON.parse(stdout);
    expect(before.hasOwnProvider).toBe(true);
    expect(during).toEqual(before);
    expect([stderr, readdirSync(temporary)]).toEqual(["", []]);
  });

  it("runs the examples of docs/embedding.md", async () => {
    const examples = [...readFileSync(join(root, "docs/embedding.md"), "utf8").matchAll(/```js\n([\s\S]*?)```/g)];
    // Inside the repository and outside its packages, "quorate" resolves to the root package.
    const directory = mkdtempSync(join(root, ".example-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    expect(examples).toHaveLength(2);
    for (const [, example = ""] of examples) {
      writeFileSync(join(directory, "example.mjs"), example);
      const expected = [...example.matchAll(/\/\/ prints: (.*)/g)].map(([, line]) => `${line}\n`).join("");
      expect((await run(process.execPath, [join(directory, "example.mjs")])).stdout).toBe(expected);
    }
  });
});
