import { Cluster } from "@quorate/tests-harness";

/** A cluster whose first member serves the page. */
export class ConsoleCluster extends Cluster {
  get url(): string {
    return this.members[0]?.clientUrl ?? "";
  }

  /** Calls a method of the first member through the JSON gateway. */
  async call<Answer = unknown>(path: string, request: unknown, token?: string): Promise<Answer> {
    const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
    const answer = await fetch(`${this.url}/v3/${path}`, { method: "POST", body: JSON.stringify(request), headers });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
    return (await answer.json()) as Answer;
  }

  async put(key: string | Buffer, value: string | Buffer): Promise<void> {
    await this.call("kv/put", { key: base64(key), value: base64(value) });
  }

  async get(key: string | Buffer): Promise<string | undefined> {
    const { kvs = [] } = await this.call<{ kvs?: { value?: string }[] }>("kv/range", { key: base64(key) });
    return kvs[0] === undefined ? undefined : Buffer.from(kvs[0].value ?? "", "base64").toString();
  }
}

export function base64(bytes: string | Buffer): string {
  return Buffer.from(bytes).toString("base64");
}
