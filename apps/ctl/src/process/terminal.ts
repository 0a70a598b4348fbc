import { ReadStream } from "node:tty";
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

async function readLine(stdin: InputStream): Promise<string> {
  for await (const line of stdin.lines({ isUnbuffered: true })) return line.replace(/\r?\n?$/, "");
  return "";
}

const end = new Set(["\r", "\n", "\u0004"]);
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

/** A line of a terminal in raw mode. @returns undefined for the interrupt key. */
async function readTyped(): Promise<string | undefined> {
  const letters: string[] = [];
  const decoder = new TextDecoder();
  for await (const byte of singleBytes()) {
    for (const letter of decoder.decode(byte, { stream: true })) {
      if (end.has(letter)) return letters.join("");
      if (letter === interrupt) return undefined;
      if (eraseLetter.has(letter)) letters.pop();
      else if (letter === eraseLine) letters.length = 0;
      else letters.push(letter);
    }
  }
  return letters.join("");
}
