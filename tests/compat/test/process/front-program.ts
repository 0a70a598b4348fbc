import { type ChildProcess, spawn } from "node:child_process";
import { connect } from "node:net";
import { findFreePort, memberBinary } from "@quorate/tests-harness";

/** `gateway start` or `grpc-proxy start` in front of members, on a free port. */
export class FrontProgram implements AsyncDisposable {
  readonly address: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | undefined>;
  #output = "";

  private constructor(name: "gateway" | "grpc-proxy", port: number, flags: readonly string[]) {
    this.address = `127.0.0.1:${port}`;
    const words = [name, "start", `--listen-addr=${this.address}`, ...flags];
    this.#child = spawn(memberBinary(), words, { stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on("data", (chunk: Buffer) => {
        this.#output += chunk;
      });
    }
    this.#ended = new Promise((resolve) => this.#child.once("close", (code) => resolve(code ?? undefined)));
  }

  /** Starts one and waits until it takes connections. @throws with its output when it ends instead. */
  static async launch(name: "gateway" | "grpc-proxy", ...flags: string[]): Promise<FrontProgram> {
    const port = await findFreePort();
    const program = new FrontProgram(name, port, flags);
    while (!(await accepts(port))) {
      if (program.#child.exitCode !== null) throw new Error(program.#output);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    return program;
  }

  /** Runs one that cannot start. @returns its status and output. */
  static async run(name: "gateway" | "grpc-proxy", ...flags: string[]): Promise<{ code?: number; output: string }> {
    const program = new FrontProgram(name, await findFreePort(), flags);
    const code = await program.#ended;
    return { ...(code === undefined ? {} : { code }), output: program.#output };
  }

  /** Everything that it has printed. */
  get output(): string {
    return this.#output;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => resolve(true));
    socket.once("error", () => resolve(false));
    socket.once("connect", () => socket.destroy());
  });
}
