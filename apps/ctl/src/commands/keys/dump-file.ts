import { messageOf } from "@quorate/common/internal";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { printableText, truncated } from "../../output/printable-text.js";
import type { InputFile } from "../../process-io.js";
import { BadLine, type Pair, parseLine } from "./dump-format.js";
import { findDuplicate } from "./find-duplicate.js";
import { savedLines } from "./saved-lines.js";

/** A pair as it is to be written, with the number of its line. */
export type NumberedPair = Pair & Readonly<{ line: number }>;

export type DumpFileOptions = Readonly<{
  /** The name of the input in messages. */
  name: string;
  /** Each key must begin with `prefix`, which is replaced by `newPrefix`. */
  prefix: Uint8Array;
  newPrefix: Uint8Array;
  /** The size of the largest request that this client sends. */
  requestBytesMax: number;
}>;

/** An escape such as \u0000 takes six characters for one byte. */
const charactersPerByteMax = 6;

/** The pairs of a dump. Each pass reads the input again, so that memory does not depend on its size. */
export class DumpFile {
  readonly #input: InputFile;
  readonly #options: DumpFileOptions;

  constructor(input: InputFile, options: DumpFileOptions) {
    this.#input = input;
    this.#options = options;
  }

  /** Checks every line. @returns the number of keys. @throws CommandFailure */
  check(): number {
    let count = 0;
    let isSorted = true;
    let previous: Uint8Array = new Uint8Array();
    for (const { key } of this.pairs()) {
      count += 1;
      isSorted &&= Buffer.compare(previous, key) < 0;
      previous = key;
    }
    const duplicate = isSorted ? undefined : findDuplicate(() => this.pairs());
    if (duplicate === undefined) return count;
    throw this.#failure(duplicate.line, `the key ${quoted(duplicate.key)} is also on line ${duplicate.firstLine}`);
  }

  /** @throws CommandFailure */
  *pairs(): Generator<NumberedPair, void> {
    const { name, requestBytesMax } = this.#options;
    let line = 1;
    try {
      for (const text of savedLines(this.#input.chunks(), charactersPerByteMax * requestBytesMax)) {
        if (text.trim() !== "") yield this.#pairOf(text, line);
        line += 1;
      }
    } catch (error) {
      throw error instanceof BadLine ? this.#failure(line, error.message) : unreadable(name, error);
    }
  }

  #pairOf(text: string, line: number): NumberedPair {
    const { prefix, newPrefix, requestBytesMax } = this.#options;
    const { key: oldKey, value } = parseLine(text);
    let key = oldKey;
    if (prefix.length + newPrefix.length > 0) {
      if (Buffer.compare(prefix, oldKey.subarray(0, prefix.length)) !== 0) {
        throw new BadLine(`the key ${quoted(oldKey)} does not begin with --prefix ${quoted(prefix)}`);
      }
      key = Buffer.concat([newPrefix, oldKey.subarray(prefix.length)]);
      if (key.length === 0) throw new BadLine(`the key ${quoted(oldKey)} is empty without its prefix`);
    }
    const bytes = key.length + value.length;
    if (bytes <= requestBytesMax) return { key, value, line };
    throw new BadLine(`the key and its value have ${bytes} bytes, and --max-request-bytes is ${requestBytesMax}`);
  }

  #failure(line: number, problem: string): CommandFailure {
    return new CommandFailure(ExitCode.InvalidInput, `${this.#options.name}, line ${line}: ${problem}`);
  }
}

export function unreadable(name: string, cause: unknown): CommandFailure {
  return new CommandFailure(ExitCode.Error, `cannot read ${name}: ${messageOf(cause)}`, { cause });
}

function quoted(key: Uint8Array): string {
  return `"${truncated(printableText(key.subarray(0, 1024)), 200)}"`;
}
