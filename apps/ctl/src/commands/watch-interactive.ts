import type { Watch } from "@quorate/client";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import type { CommandContext } from "../frame/command.js";
import { type ParsedArguments, parseArguments } from "../frame/parse-flags.js";
import { followWatch, openWatch } from "./follow-watch.js";
import { readWatchWords, type WatchValues, type WatchWords, watchFlags } from "./watch-words.js";
import { splitWords } from "./words.js";

type Context = CommandContext<typeof watchFlags>;

/** An active watch, and the number of its progress requests that have no response yet. */
type Running = { readonly watch: Watch<Uint8Array, Uint8Array>; asked: number };

/**
 * Reads lines `watch [options] <key> [range_end] [-- program]` and `progress` until the input ends, or something fails.
 * @param given the key and range end from environment variables.
 * @throws CommandFailure always, because the end of the input is an error too.
 */
export async function watchInteractively(context: Context, given: readonly string[]): Promise<never> {
  const session = await context.connect();
  const interactive = new InteractiveWatch(session, context, given);
  const lines = context.world.stdin.lines()[Symbol.asyncIterator]();
  for (;;) {
    const { value, done } = await Promise.race([lines.next(), interactive.failed]);
    if (done === true || !value.endsWith("\n")) break;
    await Promise.race([interactive.read(value.slice(0, -1)), interactive.failed]);
  }
  throw new CommandFailure(ExitCode.InvalidInput, "error reading watch request line: EOF");
}

class InteractiveWatch {
  readonly #session: Session;
  readonly #context: Context;
  readonly #given: readonly string[];
  readonly #running = new Set<Running>();
  /** Rejects when a watch fails in a way that ends the program. */
  readonly failed: Promise<never>;
  #fail: (error: unknown) => void = () => {};

  constructor(session: Session, context: Context, given: readonly string[]) {
    this.#session = session;
    this.#context = context;
    this.#given = given;
    this.failed = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.failed.catch(() => {}); // Avoids an unhandled rejection. Callers that await `failed` still get the error.
  }

  async read(line: string): Promise<void> {
    const split = this.#split(line);
    if (split === undefined) return;
    const [command, ...words] = split;
    switch (command) {
      case undefined:
        return this.#context.warn(`Invalid command: ${line} (watch and progress supported)`);
      case "progress":
        return this.#askProgress();
      case "watch":
        if (words.length > 0 || this.#given.length > 0) return this.#watch(line, words);
        return this.#context.warn(`Invalid command ${line} (command type or key is not provided)`);
      default:
        return this.#context.warn(`Invalid command ${line} (only support watch)`);
    }
  }

  #split(line: string): string[] | undefined {
    try {
      return splitWords(line);
    } catch (error) {
      return this.#mention(line, error);
    }
  }

  /** Reports an invalid line without exiting, so that the existing watches keep running. */
  #mention(line: string, error: unknown): undefined {
    if (!(error instanceof CommandFailure)) throw error;
    this.#context.warn(`Invalid command ${line} (${error.message})`);
    return undefined;
  }

  #askProgress(): void {
    for (const one of this.#running) one.asked += 1;
    // All watches share one stream, so a single progress request covers them all.
    [...this.#running][0]?.watch.requestProgress();
  }

  /** Returns once the member has created the watch, so that a `progress` on the next line includes it. */
  async #watch(line: string, words: readonly string[]): Promise<void> {
    const request = this.#parse(line, words);
    if (request === undefined) return;
    const { flags } = request;
    const running: Running = {
      watch: openWatch(this.#session, request.words, { ...flags, interactive: true }),
      asked: 0,
    };
    this.#running.add(running);
    const isProgressWanted = () => {
      if (running.asked === 0) return flags["progress-notify"];
      running.asked -= 1;
      return true;
    };
    followWatch(this.#session, running.watch, request.words, this.#context, isProgressWanted)
      .finally(() => this.#running.delete(running))
      .catch(this.#fail);
    await running.watch.ready.catch(() => {}); // `followWatch` reports the error.
  }

  /**
   * @returns undefined for an invalid line, which has been reported.
   * @throws CommandFailure for an invalid flag in a script, as in etcdctl. On a terminal the user can retype the line.
   */
  #parse(line: string, argv: readonly string[]): { words: WatchWords; flags: WatchValues } | undefined {
    let parsed: ParsedArguments;
    try {
      parsed = parseArguments(argv, watchFlags);
    } catch (error) {
      if (!(error instanceof CommandFailure) || this.#context.world.stdin.isTerminal) return this.#mention(line, error);
      throw new CommandFailure(ExitCode.BadArguments, error.message);
    }
    const flags = Object.fromEntries(parsed.values) as WatchValues;
    try {
      return { words: readWatchWords(parsed, this.#given, flags.prefix), flags };
    } catch (error) {
      return this.#mention(line, error);
    }
  }
}
