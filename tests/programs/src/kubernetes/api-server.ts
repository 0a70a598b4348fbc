import {
  findFreePort,
  type Identity,
  type ProgramProcess,
  startApiServer,
  type Store,
  until,
} from "@quorate/tests-harness";
import { ApiClient } from "./api-client.js";

const readyMs = 120_000;

/** One `kube-apiserver` with its client. */
export class ApiServer implements AsyncDisposable {
  readonly client: ApiClient;
  readonly url: string;
  readonly #process: ProgramProcess;

  private constructor(identity: Identity, port: number, process: ProgramProcess) {
    this.url = `https://127.0.0.1:${port}`;
    this.client = new ApiClient({ port, authority: identity.certificates.ca, token: identity.token });
    this.#process = process;
  }

  /** Starts one, and waits until it is ready. @param flags after the usual ones */
  static async launch(identity: Identity, store: Store, flags: readonly string[] = []): Promise<ApiServer> {
    const port = await findFreePort();
    const server = new ApiServer(identity, port, startApiServer(identity, store, port, flags));
    try {
      await server.waitUntilReady();
      return server;
    } catch (error) {
      await server.kill();
      throw error;
    }
  }

  /** What the store has refused since the start, from the metrics and from the log of the server's etcd client. */
  async storeErrors(): Promise<string[]> {
    const { text } = await this.client.askText("GET", "/metrics");
    const metrics = text.split("\n");
    if (!metrics.some((line) => line.startsWith("etcd_requests_total"))) throw new Error("requests are not counted");
    return [
      ...metrics.filter((line) => line.startsWith("etcd_request_errors_total")),
      ...this.#process.log.split("\n").filter((line) => line.includes('"logger":"etcd-client"') && !isOfTime(line)),
    ];
  }

  async start(): Promise<void> {
    this.#process.start();
    await this.waitUntilReady();
  }

  async waitUntilReady(): Promise<void> {
    try {
      await until("ready", () => this.#isReady(), { withinMs: readyMs });
    } catch (cause) {
      throw new Error(`the API server is not ready:\n${this.#process.log.slice(-4000)}`, { cause });
    }
  }

  async kill(): Promise<void> {
    await this.#process.stop("SIGKILL");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  async #isReady(): Promise<true | undefined> {
    if (!this.#process.isRunning) throw new Error("it has ended");
    const { status, text } = await this.client.askText("GET", "/readyz");
    if (status !== 200) throw new Error(text);
    return true;
  }
}

/** The server gives its own questions about the store's health two seconds, which a busy machine may take. */
const isOfTime = (line: string): boolean => /context (?:deadline exceeded|canceled)/.test(line);
