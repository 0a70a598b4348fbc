import { defineCommand } from "../../cli/command.js";
import { Progress } from "../../output/progress.js";
import { readRange } from "../key-range.js";
import { badArguments } from "../message-forms.js";
import { membersOf, type Pair } from "./dump-format.js";
import { keysText, stoppedFailure } from "./ending.js";
import { readPairs } from "./read-pairs.js";
import { checkRevision, RevisionReader, revisionFlag } from "./revision-reader.js";

const writeCharacters = 32 * 1024;

export const dump = defineCommand({
  name: "dump",
  usage: "[options] <prefix>",
  short: "Writes the keys under a prefix as JSON Lines, which load reads",
  long: `Writes each key under a prefix ('' for all) to standard output, in key order and at one revision, as a line such as
{"key":"/app/mode","value":"fast"}. Bytes that are not UTF-8 are written as "key_base64" or "value_base64". Keys with a lease are left out.

The revision and the counts go to standard error. A dump that fails or is killed ends in an unfinished line, so that load refuses it.`,
  group: "Key-value commands",
  flags: { rev: revisionFlag },
  async run(context) {
    const { args, flags, io } = context;
    if (args.length !== 1) throw badArguments("dump command needs one argument: a prefix, or '' for all keys");
    checkRevision(flags.rev);
    const range = readRange(args, { prefix: true, fromKey: false });
    io.tuneForStreaming?.();
    const session = await context.connect();
    // Reading one key fixes the revision, and shows that a given one is available.
    const reader = new RevisionReader(session, flags.rev);
    await Array.fromAsync(reader.read([{ key: range.key, countOnly: true }]));
    const { revision } = reader;
    const lines = new LineWriter((text) => context.printText((page) => page.text(text)));
    const progress = new Progress(io);
    let leased = 0;
    try {
      await readPairs(session, { ...range, revision }, (pair) => {
        if (pair.lease !== 0n) leased += 1;
        else if (lines.add(pair) && io.stdout.isTerminal !== true) progress.show(() => keysText(lines.written));
      });
      lines.finish();
    } catch (error) {
      throw stoppedFailure(error, `the dump of revision ${revision} is incomplete after ${keysText(lines.written)}`);
    } finally {
      progress.end();
    }
    const omitted = leased === 0 ? "" : `, and left out ${keysText(leased, "leased ")}`;
    context.warn(`Dumped ${keysText(lines.written)} at revision ${revision}${omitted}.`);
  },
});

/**
 * Writes the lines of a dump. The brace that closes a line is written with the next line, or by `finish`. So the output
 * of a dump that has not finished is never a valid dump of fewer keys.
 */
class LineWriter {
  /** The number of keys that have been written. */
  written = 0;
  readonly #write: (text: string) => void;
  #added = 0;
  #text = "";

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  /** @returns whether it has written something. */
  add(pair: Pair): boolean {
    this.#text += `${this.#added === 0 ? "" : "}\n"}{${membersOf(pair)}`;
    this.#added += 1;
    // The first line is written at once, because an empty output is a valid dump too.
    if (this.#added > 1 && this.#text.length < writeCharacters) return false;
    this.#flush();
    return true;
  }

  finish(): void {
    if (this.#added > 0) this.#text += "}\n";
    this.#flush();
  }

  #flush(): void {
    this.#write(this.#text);
    this.#text = "";
    this.written = this.#added;
  }
}
