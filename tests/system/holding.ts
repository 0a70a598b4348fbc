// node tests/system/holding.ts [--mebibytes N] [KIND...]
//
// One client takes more and more of something under a real memory limit, and goes on after it has been refused. The member
// must live, and serve another client at the same address. Needs root and the memory controller.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytesOf, check, findFreePort, memberBinary, MemberProcess, until } from "@quorate/tests-harness";
import { type Kind, kinds, type World } from "./holding/kinds.ts";
import { field, RawClient } from "./holding/raw-client.ts";
import { groupOrSkip } from "./limited-cluster.ts";

const { values, positionals } = parseArgs({
  options: { mebibytes: { type: "string", default: "192" } },
  allowPositionals: true,
});
const batchesMax = 2000;
const refusedBatches = 10;

async function createWorld(): Promise<World> {
  const [port, securePort] = [await findFreePort(), await findFreePort()];
  const post: World["post"] = async (path, body, token) => {
    const headers = token === undefined ? {} : { authorization: token };
    const options = { method: "POST", agent: false, headers, signal: AbortSignal.timeout(60_000) };
    const sent = request(`http://127.0.0.1:${port}/v3/${path}`, options).end(JSON.stringify(body));
    const [response] = await once(sent, "response");
    const content = await text(response);
    assert.equal(response.statusCode, 200, `${path}: ${content}`);
    return JSON.parse(content);
  };
  return { port, securePort, sockets: [], post };
}

/** @returns the other client's token. */
async function fill({ post }: World, { needsLogin }: Kind): Promise<string | undefined> {
  await until("the member to serve", () => post("kv/put", { key: btoa("small") }));
  await post("kv/put", {
    key: btoa("large"),
    value: createHash("shake128", { outputLength: 500_000 }).digest("base64"),
  });
  for (const ID of [1, 2]) await post("lease/grant", { ID, TTL: 3600 });
  if (!needsLogin) return undefined;
  for (const name of ["root", "leaker"]) {
    await post("auth/user/add", { name, password: "secret" });
    await post("auth/user/grant", { user: name, role: "root" });
  }
  await post("auth/enable", {});
  return (await post("auth/authenticate", { name: "root", password: "secret" })).token;
}

/** Nothing is retried. */
async function serveAnother({ post, port, securePort, sockets }: World, token: string | undefined): Promise<void> {
  assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 200);
  const { ID: lease } = await post("lease/grant", { TTL: 60 }, token);
  await post("kv/put", { key: btoa("other"), lease }, token);
  await post("lock/lock", { name: btoa("other"), lease }, token);
  assert.equal((await post("kv/range", { key: btoa("large") }, token)).count, "1");
  const client = new RawClient(securePort, { isTls: true });
  sockets.push(client.socket);
  client.open("/etcdserverpb.Watch/Watch").send(field(1, field(1, "other")));
  await client.until(() => client.responses + client.refusals > 0);
  assert.deepEqual([client.responses, client.refusals], [1, 0], "a watch on a new TLS connection");
}

async function hold(kind: Kind): Promise<string> {
  const group = groupOrSkip({ memoryBytes: Number(values.mebibytes) * 2 ** 20 });
  const world = await createWorld();
  const urls = `http://127.0.0.1:${world.port},https://127.0.0.1:${world.securePort}`;
  const flags = [`--listen-client-urls=${urls}`, "--auto-tls", "--bcrypt-cost=4", "--auth-token-ttl=3600"];
  const member = await MemberProcess.prepare({ clientPort: world.port, flags });
  try {
    member.replaceBinary(group.launcher(memberBinary(), join(member.directory, "launch")));
    member.start();
    const token = await fill(world, kind);
    const take = await kind.begin(world);
    let taken = 0;
    for (let refused = 0; refused < refusedBatches;) {
      if (await take()) refused++;
      else assert.ok(++taken < batchesMax, "the client has reached no limit");
    }
    // Connections of one address cannot replace each other sooner.
    await sleep(2500);
    assert.equal(group.kills, 0, `killed at ${taken * kind.batch}`);
    assert.ok(taken > 0, "the client got nothing");
    const state = `about ${taken * kind.batch} in ${Math.round(anonymousBytesOf(member.pid) / 2 ** 20)} MiB`;
    await serveAnother(world, token).catch((error) => assert.fail(`beside ${state}: ${error}`));
    return state;
  } finally {
    for (const socket of world.sockets) socket.destroy();
    await member.dispose().finally(() => group.remove());
  }
}

const names = positionals.length > 0 ? positionals : Object.keys(kinds);
for (const name of names) {
  const kind = kinds[name];
  assert.ok(kind, `unknown kind ${name}; there are: ${Object.keys(kinds).join(", ")}`);
  await check(name, () => hold(kind));
}
