import { ReadStream } from "node:tty";
import { argumentBytes, argumentText } from "../frame/argument-bytes.js";
import { readLine } from "../frame/read-line.js";
import type { InputStream } from "../world.js";
import { singleBytes } from "./standard-input.js";

/**
 * Asks a question on standard output. A secret is read without echo; without a terminal, the next line of standard input is the
 * answer.
 */
export async function ask(
  question: string,
  options: { readonly isSecret: boolean },
  stdin: InputStream,
): Promise<string> {
  const isHidden = options.isSecret && stdin.isTerminal && process.stdin instanceof ReadStream;
  if (isHidden) return readHidden(question, process.stdin as ReadStream);
  process.stdout.write(question);
  const answer = await readLine(stdin);
  if (options.isSecret) process.stdout.write("\n"); // as after an answer that nobody saw
  return answer;
}

const end = new Set(["\r", "\n"]);
const endOfInput = "\u0004";
const interrupt = "\u0003";
const eraseLetter = new Set(["\u007f", "\b"]);
const eraseLine = "\u0015";

async function readHidden(question: string, terminal: ReadStream): Promise<string> {
  // The echo is off before the question is there: an answer may come at once.
  terminal.setRawMode(true);
  process.stdout.write(question);
  const answer = await readTyped().finally(() => terminal.setRawMode(false));
  if (answer === undefined) {
    process.kill(process.pid, "SIGINT");
    return new Promise(() => {}); // the signal ends the program
  }
  process.stdout.write("\n");
  return answer;
}

/** A line of a terminal in raw mode. Bytes that are not UTF-8 are kept as in arguments. @returns undefined for the interrupt key. */
async function readTyped(): Promise<string | undefined> {
  let typed: Uint8Array = Buffer.alloc(0);
  for await (const byte of singleBytes()) {
    const key = byte.toString("latin1");
    if (end.has(key) || (key === endOfInput && typed.length === 0)) break;
    if (key === interrupt) return undefined;
    if (eraseLetter.has(key)) typed = argumentBytes([...argumentText(typed)].slice(0, -1).join(""));
    else if (key === eraseLine) typed = Buffer.alloc(0);
    else if (key !== endOfInput) typed = Buffer.concat([typed, byte]);
  }
  return argumentText(typed);
}
