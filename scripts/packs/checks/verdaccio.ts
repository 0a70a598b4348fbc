// An empty npm registry on loopback. It has no uplink, so it forwards nothing.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Background, findFreePort } from "../../../tests/harness/dist/index.js";
import { npmInstall } from "./context.ts";

export type Registry = AsyncDisposable &
  Readonly<{
    url: string;
    /** @returns the new user's token. */
    addUser(name: string): Promise<string>;
    /** The latest manifest of every package. */
    manifests(): Promise<Record<string, unknown>[]>;
  }>;

/** @param publishers who may publish, by patterns of package names. The first match counts. */
export async function startVerdaccio(directory: string, publishers: Record<string, string>): Promise<Registry> {
  mkdirSync(directory);
  writeFileSync(join(directory, "package.json"), "{}");
  await npmInstall(directory, ["--ignore-scripts", "verdaccio@6.10.4"]);
  const port = await findFreePort();
  const url = `http://127.0.0.1:${port}/`;
  const config = {
    listen: url,
    storage: "./storage",
    auth: { htpasswd: { file: "./htpasswd" } },
    packages: Object.fromEntries(
      Object.entries(publishers).map(([names, publish]) => [names, { access: "$all", publish }]),
    ),
  };
  writeFileSync(join(directory, "config.yaml"), JSON.stringify(config));
  const server = new Background([process.execPath, "node_modules/.bin/verdaccio", "--config=config.yaml"], {
    cwd: directory,
  });
  await server.waitForPort(port);

  async function call<Result>(path: string, request?: RequestInit): Promise<Result> {
    const response = await fetch(url + path, request);
    assert.ok(response.ok, `${path}: ${response.status}\n${server.log}`);
    return (await response.json()) as Result;
  }

  return {
    url,
    async addUser(name) {
      const body = JSON.stringify({ name, password: randomUUID() });
      const request = { method: "PUT", headers: { "content-type": "application/json" }, body };
      return (await call<{ token: string }>(`-/user/org.couchdb.user:${name}`, request)).token;
    },
    async manifests() {
      const packages = await call<{ name: string }[]>("-/verdaccio/data/packages");
      return Promise.all(packages.map(({ name }) => call<Record<string, unknown>>(`${name}/latest`)));
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
