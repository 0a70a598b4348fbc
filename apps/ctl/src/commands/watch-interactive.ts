import type { Watch } from "@quorate/client";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import type { CommandContext } from "../cli/command.js";
import { type ParsedArguments, parseArguments } from "../cli/parse-flags.js";
import { followWatch, openWatch } from "./follow-watch.js";
import { parseWatchArguments, type WatchValues, type WatchArguments, watchFlags } from "./watch-arguments.js";
import { splitWords } from "./split-words.js";

type Context = CommandContext<typeof watchFlags>;

/** An active watch, and the number of its progress requests that have no response yet. */
type ActiveWatch = { readonly watch: Watch<Uint8Array, Uint8Array>; pendingProgress: number };

/**
 * Reads lines `watch [options] <key> [range_end] [-- program]` and `progress` until the input ends, or something fails.
 * @param envKeys the key and range end from environment variables.
 * @throws CommandFailure always, because the end of the input is an error too.
 */
export async function watchInteractively(context: Context, envKeys: readonly string[]): Promise<never> {
  const session = await context.connect();
  const interactive = new InteractiveWatch(session, context, envKeys);
  const lines = context.io.stdin.lines()[Symbol.asyncIterator]();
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
  readonly #envKeys: readonly string[];
  readonly #running = new Set<ActiveWatch>();
  /** Rejects when a watch fails in a way that ends the program. */
  readonly failed: Promise<never>;
  #fail: (error: unknown) => void = () => {};

  constructor(session: Session, context: Context, envKeys: readonly string[]) {
    this.#session = session;
    this.#context = context;
    this.#envKeys = envKeys;
    this.failed = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.failed.catch(() => {}); // Avoids an unhandled rejection. Callers that await `failed` still get the error.
  }

  /** Executes one line of input. */
  async read(line: string): Promise<void> {
    const split = this.#split(line);
    if (split === undefined) return;
    const [command, ...words] = split;
    switch (command) {
      case undefined:
        return this.#context.warn(`Invalid command: ${line} (watch and progress supported)`);
      case "progress":
        return this.#requestProgress();
      case "watch":
        if (words.length > 0 || this.#envKeys.length > 0) return this.#watch(line, words);
        return this.#context.warn(`Invalid command ${line} (command type or key is not provided)`);
      default:
        return this.#context.warn(`Invalid command ${line} (only support watch)`);
    }
  }

  #split(line: string): string[] | undefined {
    try {
      return splitWords(line);
    } catch (error) {
      return this.#reportInvalid(line, error);
    }
  }

  /** Reports an invalid line without exiting, so that the existing watches keep running. */
  #reportInvalid(line: string, error: unknown): undefined {
    if (!(error instanceof CommandFailure)) throw error;
    this.#context.warn(`Invalid command ${line} (${error.message})`);
    return undefined;
  }

  #requestProgress(): void {
    for (const one of this.#running) one.pendingProgress += 1;
    // All watches share one stream, so a single progress request covers them all.
    [...this.#running][0]?.watch.requestProgress();
  }

  /** Returns once the member has created the watch, so that a `progress` on the next line includes it. */
  async #watch(line: string, words: readonly string[]): Promise<void> {
    const request = this.#parse(line, words);
    if (request === undefined) return;
    const { flags } = request;
    const running: ActiveWatch = {
      watch: openWatch(this.#session, request.words, { ...flags, interactive: true }),
      pendingProgress: 0,
    };
    this.#running.add(running);
    const isProgressWanted = () => {
      if (running.pendingProgress === 0) return flags["progress-notify"];
      running.pendingProgress -= 1;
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
  #parse(line: string, argv: readonly string[]): { words: WatchArguments; flags: WatchValues } | undefined {
    let parsed: ParsedArguments;
    try {
      parsed = parseArguments(argv, watchFlags);
    } catch (error) {
      if (!(error instanceof CommandFailure) || this.#context.io.stdin.isTerminal)
        return this.#reportInvalid(line, error);
      throw new CommandFailure(ExitCode.BadArguments, error.message);
    }
    const flags = Object.fromEntries(parsed.values) as WatchValues;
    try {
      return { words: parseWatchArguments(parsed, this.#envKeys, flags.prefix), flags };
    } catch (error) {
      return this.#reportInvalid(line, error);
    }
  }
}
