import { Background, findFreePort, memberBinary } from "@quorate/tests-harness";

/** `gateway start` or `grpc-proxy start` in front of members. */
export class FrontProgram extends Background {
  readonly address: string;

  constructor(name: "gateway" | "grpc-proxy", port: number, flags: readonly string[]) {
    super([memberBinary(), name, "start", `--listen-addr=127.0.0.1:${port}`, ...flags], { env: process.env });
    this.address = `127.0.0.1:${port}`;
  }

  /** Starts one on a free port and waits until it takes connections. @throws with its output when it ends instead. */
  static async launch(name: "gateway" | "grpc-proxy", ...flags: string[]): Promise<FrontProgram> {
    const port = await findFreePort();
    const program = new FrontProgram(name, port, flags);
    await program.waitForPort(port);
    return program;
  }
}
