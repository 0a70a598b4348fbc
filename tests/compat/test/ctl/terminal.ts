import { type ChildProcess, spawn, spawnSync } from "node:child_process";

/** Runs a program in a terminal of its own, and joins that with its own input and output. Node makes no terminals. */
const relay = `
import fcntl, os, pty, select, struct, sys, termios
child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))
    os.execvp(sys.argv[1], sys.argv[1:])
sources = [terminal, 0]
while terminal in sources:
    for source in select.select(sources, [], [])[0]:
        try:
            data = os.read(source, 65536)
        except OSError:
            data = b""
        if not data:
            sources.remove(source)
        else:
            os.write(1 if source == terminal else terminal, data)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) % 256)
`;

/** Whether terminals can be made here. */
export const hasTerminals = spawnSync("python3", ["-c", "import os, pty; os.waitstatus_to_exitcode"]).status === 0;

/** What a terminal adds to text: colours, where the cursor goes, and whether pasted text is marked. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: it is about them.
const controls = /\u001b(?:\[[\d;?]*[a-zA-Z]|[=>]|\][^\u0007]*\u0007|\(B)|\r|\u0007/g;
const waitMsMax = 60_000;

/** A program that a person uses at a terminal. Dispose of it, or it stays. */
export class Terminal implements Disposable {
  readonly #relay: ChildProcess;
  readonly #exit: Promise<number>;
  #screen = "";
  #seen = 0;
  #look: () => void = () => {};

  constructor(command: readonly string[], options: { env?: Readonly<Record<string, string>>; cwd?: string } = {}) {
    const env = { PATH: process.env.PATH, TERM: "xterm", ...options.env };
    this.#relay = spawn("python3", ["-c", relay, ...command], { ...options, env, stdio: ["pipe", "pipe", "inherit"] });
    this.#exit = new Promise((resolve) => this.#relay.once("close", (code) => resolve(code ?? -1)));
    this.#relay.stdout?.on("data", (chunk: Buffer) => {
      this.#screen += chunk.toString("utf8");
      this.#look();
    });
  }

  /** Everything that was shown, typed text included, without what only moves or colours it. */
  get screen(): string {
    return this.#screen.replace(controls, "");
  }

  type(text: string | Uint8Array): void {
    this.#relay.stdin?.write(text);
  }

  /** Waits until this is shown, after what was waited for before. @throws with the screen, after a minute. */
  async until(text: string): Promise<void> {
    const isShown = (): boolean => this.screen.indexOf(text, this.#seen) >= 0;
    if (!isShown()) {
      let timer: NodeJS.Timeout | undefined;
      const late = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, waitMsMax);
      });
      const shown = new Promise<void>((resolve) => {
        this.#look = () => {
          if (isShown()) resolve();
        };
      });
      await Promise.race([shown, late, this.#exit]);
      clearTimeout(timer);
    }
    if (!isShown()) throw new Error(`"${text}" is not shown:\n${this.screen}`);
    this.#seen = this.screen.indexOf(text, this.#seen) + text.length;
  }

  /** Waits for the end of the program. @returns its exit code; a signal as a negative number modulo 256. */
  ended(): Promise<number> {
    return this.#exit;
  }

  [Symbol.dispose](): void {
    this.#relay.kill("SIGKILL"); // its terminal closes, and the program is told
  }
}
