// The commands in the advice of a `Finding`. Members write them with `commandList`, and `quoratectl` and the web
// console find them with `splitAdvice`, to add the endpoints and the user. This file also runs in a browser.

/** Prose, or the arguments of a `quoratectl` command, which need no quoting in a shell. */
export type AdvicePart = Readonly<{ kind: "prose" | "command"; text: string }>;

/** Formats complete commands, in the order in which to run them, for the end of a sentence. */
export function commandList(...commands: readonly string[]): string {
  return commands.map((command) => `"quoratectl ${command}"`).join(", ");
}

/** Splits advice into prose and commands, without the punctuation that follows a command. */
export function splitAdvice(advice: string): AdvicePart[] {
  return advice
    .split(/"quoratectl ([\w =-]+)"[,.]?/)
    .map((text, at): AdvicePart => ({ kind: at % 2 === 0 ? "prose" : "command", text: text.trim() }))
    .filter(({ text }) => text !== "");
}
