import { prefix, type Span } from "@quorate/client";
import { argumentBytes } from "../../cli/argument-bytes.js";
import { readRange, type WireRange } from "../key-range.js";
import { badArguments } from "../message-forms.js";

/** The key or prefix whose history a command reads. */
export type KeySelection = {
  readonly range: WireRange;
  /** The same keys, in the form that the client's `watch` takes. */
  readonly target: Uint8Array | Span<Uint8Array>;
};

/** @throws CommandFailure, exit code 128, unless there is one argument. */
export function parseKeySelection(
  command: string,
  args: readonly string[],
  options: { readonly prefix: boolean },
): KeySelection {
  const [key = ""] = args;
  if (args.length !== 1) {
    throw badArguments(`${command} command needs one argument: a key or, with --prefix, what keys begin with`);
  }
  const bytes = argumentBytes(key);
  const range = readRange(args, { prefix: options.prefix, fromKey: false });
  return { range, target: options.prefix ? prefix(bytes) : bytes };
}
