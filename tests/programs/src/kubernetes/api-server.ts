import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import type { Certificates } from "@quorate/tests-compat";
import { findFreePort, ProgramProcess, until } from "@quorate/tests-harness";
import { ApiClient } from "./api-client.js";
import type { Identity } from "./identity.js";

/** Where an API server keeps its data. */
export type Store = { readonly urls: readonly string[]; readonly certificates?: Certificates };

const readyMs = 120_000;

/** One `kube-apiserver` with its client. */
export class ApiServer implements AsyncDisposable {
  readonly client: ApiClient;
  readonly url: string;
  readonly #process: ProgramProcess;

  private constructor(identity: Identity, port: number, words: readonly string[]) {
    this.url = `https://127.0.0.1:${port}`;
    this.client = new ApiClient({ port, authority: identity.certificates.ca, token: identity.token });
    const directory = mkdtempSync(join(identity.directory, "api-server-"));
    this.#process = new ProgramProcess({ program: "kube-apiserver", words, directory });
  }

  /** Starts one, and waits until it is ready. @param flags after the usual ones */
  static async launch(identity: Identity, store: Store, flags: readonly string[] = []): Promise<ApiServer> {
    const port = await findFreePort();
    const { ca, cert, key } = identity.certificates;
    const server = new ApiServer(identity, port, [
      `--etcd-servers=${store.urls.join(",")}`,
      ...(store.certificates === undefined
        ? []
        : [
            `--etcd-cafile=${store.certificates.ca}`,
            `--etcd-certfile=${store.certificates.cert}`,
            `--etcd-keyfile=${store.certificates.key}`,
          ]),
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      `--tls-cert-file=${cert}`,
      `--tls-private-key-file=${key}`,
      `--client-ca-file=${ca}`,
      `--service-account-key-file=${identity.serviceAccountPublicKey}`,
      `--service-account-signing-key-file=${identity.serviceAccountKey}`,
      "--service-account-issuer=https://kubernetes.local",
      `--token-auth-file=${identity.tokens}`,
      "--service-cluster-ip-range=10.0.0.0/24",
      "--authorization-mode=RBAC",
      ...flags,
    ]);
    try {
      await server.start();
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
