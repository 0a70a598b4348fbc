import type { OutputStream, ProcessIo } from "../process-io.js";

/** Replaces the control characters in untrusted text, so that it cannot send escape sequences to the terminal. */
export function sanitizeForTerminal(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is looked for
  return text.replace(/[\u0000-\u001f\u007f-\u009f]/g, "\ufffd");
}

/** Whether a stream is a terminal that supports ANSI escape sequences. */
export function isAnsiTerminal(stream: OutputStream, { env }: Pick<ProcessIo, "env">): boolean {
  return stream.isTerminal === true && !["", "dumb"].includes(env.TERM ?? "");
}

const styles = { bold: "1", alarm: "1;31" } as const;

/** Adds ANSI styling, unless the stream is not such a terminal or the environment (`io.env`) sets NO_COLOR. */
export function styled(
  text: string,
  style: keyof typeof styles,
  stream: OutputStream,
  io: Pick<ProcessIo, "env">,
): string {
  const isWanted = (io.env.NO_COLOR ?? "") === "" && isAnsiTerminal(stream, io);
  return isWanted ? `\x1b[${styles[style]}m${text}\x1b[0m` : text;
}
