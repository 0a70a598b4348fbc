import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { withCode } from "@quorate/common/internal";
import { expect, it } from "vitest";

/** Executes the commands of one data-driven test script. */
export interface ScriptRunner {
  /** Executes one command. @returns its output, which may have several lines but no empty one. */
  execute(line: string): string | Promise<string>;
  /** Called at the end of the script. */
  close?(): void | Promise<void>;
}

/** One block of a script: `# comment` lines, commands, `----`, the expected output, and an empty line. */
type Block = { comments: string[]; commands: string[]; outputs: string[] };

/**
 * Defines one test for each `*.txt` file in a directory. It executes the commands in order, and compares their output
 * with that in the file. With `UPDATE=1` in the environment, it writes the output into the file instead.
 * @param start makes a runner with fresh state, called once per script.
 */
export function runScripts(directory: string, start: (script: string) => ScriptRunner | Promise<ScriptRunner>): void {
  const names = readdirSync(directory).filter((name) => name.endsWith(".txt"));
  if (names.length === 0) throw withCode("testkit/bad-script", new Error(`no scripts in ${directory}`));
  for (const name of names.sort()) {
    it(`script ${name}`, async () => {
      const path = `${directory}/${name}`;
      const text = readFileSync(path, "utf8");
      const actual = await executeScript(text, await start(name));
      if (process.env.UPDATE === "1") writeFileSync(path, actual);
      else expect(actual).toBe(format(parse(text)));
    });
  }
}

/** Executes a script. @returns its text with the actual output in place of the expected one. */
export async function executeScript(text: string, runner: ScriptRunner): Promise<string> {
  const blocks = parse(text);
  try {
    for (const block of blocks) {
      block.outputs = [];
      for (const command of block.commands) {
        const lines = (await runner.execute(command)).split("\n");
        if (lines.length > 1 && lines.includes(""))
          throw withCode("testkit/bad-script", new Error(`the answer to "${command}" has an empty line`));
        block.outputs.push(...lines.filter((line) => line !== ""));
      }
    }
  } finally {
    await runner.close?.();
  }
  return format(blocks);
}

function parse(text: string): Block[] {
  const blocks: Block[] = [];
  for (const paragraph of text.split(/\n{2,}/)) {
    const lines = paragraph.split("\n").filter((line) => line !== "");
    const separator = lines.indexOf("----");
    const inputLines = separator === -1 ? lines : lines.slice(0, separator);
    const comments = inputLines.filter((line) => line.startsWith("#"));
    const commands = inputLines.filter((line) => !line.startsWith("#"));
    if (inputLines.length > 0)
      blocks.push({ comments, commands, outputs: separator === -1 ? [] : lines.slice(separator + 1) });
  }
  return blocks;
}

function format(blocks: readonly Block[]): string {
  const paragraphs = blocks.map(({ comments, commands, outputs }) => {
    const separator = commands.length === 0 ? [] : ["----"];
    return [...comments, ...commands, ...separator, ...outputs].join("\n");
  });
  return `${paragraphs.join("\n\n")}\n`;
}
