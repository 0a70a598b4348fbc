import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { runScripts, type ScriptRunner } from "../src/index.js";
import { executeScript } from "../src/run-scripts.js";

function counter(): ScriptRunner {
  let sum = 0;
  return {
    execute: (line) => {
      const [command, amount] = line.split(" ");
      if (command === "show") return `the counter\nis ${sum}`;
      if (command === "quiet") return "";
      if (command === "gap") return "one\n\ntwo";
      sum += Number(amount);
      return String(sum);
    },
  };
}

describe("runScripts", () => {
  runScripts(fileURLToPath(new URL("scripts", import.meta.url)), counter);
  it("refuses a directory without scripts", () => {
    expect(() => runScripts(fileURLToPath(new URL(".", import.meta.url)), counter)).toThrow("no scripts");
  });
});

describe("answer", () => {
  it("writes the answers it got, keeps comments, and tidies the rest", async () => {
    const text = "# why\nadd 1\n----\nwrong\n\n\n# only words\n\nadd 1\n";
    expect(await executeScript(text, counter())).toBe("# why\nadd 1\n----\n1\n\n# only words\n\nadd 1\n----\n2\n");
  });

  it("refuses an answer that could not be read back, and closes the runner", async () => {
    let isClosed = false;
    const close = (): void => {
      isClosed = true;
    };
    const runner: ScriptRunner = { ...counter(), close };
    await expect(executeScript("gap", runner)).rejects.toThrow("empty line");
    expect(isClosed).toBe(true);
  });
});
