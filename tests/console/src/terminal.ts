import { spawn } from "node:child_process";
import { once } from "node:events";
import { delimiter, dirname } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { memberBinary } from "@quorate/tests-harness";

/** `TEST_SHELL="zsh -f"` tries another one. */
const shell = process.env.TEST_SHELL ?? "bash --norc";
const prompts = /password[^\n]*: /gi;

type Pasting = Readonly<{
  /** Typed at the prompts for passwords, in this order. */
  passwords?: readonly string[];
  /** For a command that runs until it is interrupted: called with the output so far, until it returns true. */
  until?: (output: string) => boolean | Promise<boolean>;
  environment?: Readonly<Record<string, string>>;
}>;

/**
 * Pastes a command into an interactive shell on a pseudo-terminal, and presses Enter.
 * @returns what the terminal shows from then on, and the exit status.
 */
export async function paste(
  command: string,
  { passwords = [], until, environment }: Pasting = {},
): Promise<{ output: string; status: number }> {
  const PATH = `${dirname(memberBinary())}${delimiter}${process.env.PATH}`;
  const env = { ...process.env, ...environment, PATH, TERM: "dumb", HISTFILE: "", LC_ALL: "C.UTF-8" };
  const child = spawn("script", ["-qfc", `${shell} -i`, "/dev/null"], { env });
  const closed = once(child, "close");
  let raw = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    raw += text;
  });
  const output = (): string => stripVTControlCharacters(raw).replaceAll("\r", "");
  const waitFor = async (isDone: () => boolean | Promise<boolean>): Promise<void> => {
    for (let turns = 0; !(await isDone()); turns += 1) {
      if (turns > 1200) throw new Error(`the terminal hangs after:\n${output()}`);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  };
  const status = (): string | undefined => /\[status (\d+)\]/.exec(output())?.[1];
  try {
    // Without a line editor and an echo, the terminal shows only what programs print.
    child.stdin.write(
      "[ $ZSH_NAME ] && setopt promptsubst nozle || set +o emacs; stty -echo; PS2=; PS1='[status $?]'\n",
    );
    await waitFor(() => status() !== undefined);
    raw = "";
    child.stdin.write(`${command}\n`);
    for (const [at, password] of passwords.entries()) {
      await waitFor(() => status() !== undefined || (output().match(prompts) ?? []).length > at);
      child.stdin.write(`${password}\n`);
    }
    if (until !== undefined) {
      await waitFor(() => status() !== undefined || until(output()));
      child.stdin.write("\x03");
    }
    await waitFor(() => status() !== undefined);
    return { output: output(), status: Number(status()) };
  } finally {
    child.kill("SIGKILL");
    await closed;
  }
}
