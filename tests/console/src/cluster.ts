import { Cluster, type MemberProcess, until } from "@quorate/tests-harness";

type Permission = "READ" | "WRITE" | "READWRITE";

/** With characters that a shell would interpret. */
export const passwordOf = (user: string): string => `${user}'s $pass\\word`;

/** Flags that make logins cheap. */
export const quickLogins = ["--bcrypt-cost=4"];

/** A cluster whose first member serves the page. */
export class ConsoleCluster extends Cluster {
  /** Root's token, once authentication is enabled. Calls use it. */
  #token: string | undefined;

  get url(): string {
    return this.members[0]?.clientUrl ?? "";
  }

  /** Calls a method of the first member through the JSON gateway. */
  async call<Response = unknown>(path: string, request: unknown): Promise<Response> {
    const token = this.#token;
    const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
    const response = await fetch(`${this.url}/v3/${path}`, { method: "POST", body: JSON.stringify(request), headers });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return (await response.json()) as Response;
  }

  async put(key: string | Buffer, value: string | Buffer): Promise<void> {
    await this.call("kv/put", { key: base64(key), value: base64(value) });
  }

  /** Adds a user and a role of the same name, with permissions for prefixes. */
  async addUser(name: string, permissions: Readonly<Record<string, Permission>> = {}): Promise<void> {
    await this.call("auth/role/add", { name });
    await this.call("auth/user/add", { name, password: passwordOf(name) });
    await this.call("auth/user/grant", { user: name, role: name });
    for (const [prefix, permType] of Object.entries(permissions)) await this.grant(name, prefix, permType);
  }

  /** @param prefix ends with a slash. */
  async grant(role: string, prefix: string, permType: Permission): Promise<void> {
    const perm = { permType, key: base64(prefix), range_end: base64(prefix.replace(/\/$/, "0")) };
    await this.call("auth/role/grant", { name: role, perm });
  }

  async enableAuth(): Promise<void> {
    await this.call("auth/enable", {});
    await this.logIn();
  }

  async logIn(): Promise<void> {
    const request = { name: "root", password: passwordOf("root") };
    this.#token = (await this.call<{ token: string }>("auth/authenticate", request)).token;
  }

  /** Starts a member that was stopped, and waits until it is part of a quorum. */
  async revive(member: MemberProcess): Promise<void> {
    member.start();
    await member.waitForPort(member.clientPort);
    await until(`${member.name} to be healthy`, async () => (await fetch(`${member.clientUrl}/health`)).ok);
  }

  async get(key: string | Buffer): Promise<string | undefined> {
    const { kvs = [] } = await this.call<{ kvs?: { value?: string }[] }>("kv/range", { key: base64(key) });
    return kvs[0] === undefined ? undefined : Buffer.from(kvs[0].value ?? "", "base64").toString();
  }
}

export function base64(bytes: string | Buffer): string {
  return Buffer.from(bytes).toString("base64");
}
