// A client of one kube-apiserver on loopback, with an administrator's token.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

export const token = "admin";

export class Api {
  /** Requests that met a server error or none at all. */
  readonly failures: string[] = [];
  readonly url: string;
  readonly #agent: Agent;

  constructor(port: number, authorityFile: string) {
    this.url = `https://127.0.0.1:${port}`;
    // The timeout closes idle connections before the API server does.
    this.#agent = new Agent({ keepAlive: true, timeout: 30_000, ca: readFileSync(authorityFile) });
  }

  /** @returns the body, or undefined after a failure. */
  async call(method: string, path: string, body?: object): Promise<string | undefined> {
    try {
      const response = await this.#send(method, path, body);
      const content = await text(response);
      if (Number(response.statusCode) < 500) return content;
      this.failures.push(`${method} ${path}: ${content.slice(0, 200)}`);
    } catch (error) {
      this.failures.push(`${method} ${path}: ${error}`);
    }
    return undefined;
  }

  /** Yields all objects and then their changes, until the API server ends the watch. */
  async *watch<T>(path: string): AsyncGenerator<T> {
    const input = await this.#send("GET", `${path}?watch=1`);
    for await (const line of createInterface({ input })) yield (JSON.parse(line) as { object: T }).object;
  }

  #send(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const type = method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json";
    const headers = { authorization: `Bearer ${token}`, "content-type": type };
    return new Promise((resolve, reject) => {
      request(this.url + path, { method, headers, agent: this.#agent }, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body));
    });
  }
}
