import { ReadStream } from "node:tty";
import { argumentBytes, argumentText } from "../cli/argument-bytes.js";
import { readLine } from "../cli/read-line.js";
import type { InputStream } from "../process-io.js";
import { singleBytes } from "./standard-input.js";

/**
 * Prints a prompt on standard output and reads one line of standard input. On a terminal, a secret is not echoed.
 */
export async function prompt(
  promptText: string,
  options: { readonly isSecret: boolean },
  stdin: InputStream,
): Promise<string> {
  const isHidden = options.isSecret && stdin.isTerminal && process.stdin instanceof ReadStream;
  if (isHidden) return readHidden(promptText, process.stdin as ReadStream);
  process.stdout.write(promptText);
  const input = await readLine(stdin);
  if (options.isSecret) process.stdout.write("\n"); // The same output as after hidden input on a terminal.
  return input;
}

const lineEndKeys = new Set(["\r", "\n"]);
// In raw mode, Ctrl-D, Ctrl-C, Backspace and Ctrl-U arrive as these characters.
const endOfInput = "\u0004";
const interrupt = "\u0003";
const backspaceKeys = new Set(["\u007f", "\b"]);
const eraseLine = "\u0015";

async function readHidden(promptText: string, terminal: ReadStream): Promise<string> {
  // Turn off the echo before printing the prompt, because input may follow immediately.
  terminal.setRawMode(true);
  process.stdout.write(promptText);
  const input = await readTyped().finally(() => terminal.setRawMode(false));
  if (input === undefined) {
    process.kill(process.pid, "SIGINT");
    return new Promise(() => {}); // the signal ends the program
  }
  process.stdout.write("\n");
  return input;
}

/**
 * Reads a line from a terminal in raw mode. Invalid UTF-8 is preserved as in arguments. @returns undefined for Ctrl-C.
 */
async function readTyped(): Promise<string | undefined> {
  let typed: Uint8Array = Buffer.alloc(0);
  for await (const byte of singleBytes()) {
    const key = byte.toString("latin1");
    if (lineEndKeys.has(key) || (key === endOfInput && typed.length === 0)) break;
    if (key === interrupt) return undefined;
    if (backspaceKeys.has(key)) typed = argumentBytes([...argumentText(typed)].slice(0, -1).join(""));
    else if (key === eraseLine) typed = Buffer.alloc(0);
    else if (key !== endOfInput) typed = Buffer.concat([typed, byte]);
  }
  return argumentText(typed);
}
