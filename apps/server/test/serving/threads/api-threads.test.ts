import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { type Client, type ClientOptions, createClient, prefix, rpcs } from "@quorate/client";
import { findFreePort } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { scratchDirectory } from "../../lifecycle/process/scratch.js";
import { serve, type ServingMember } from "../../support/serving-member.js";

const threads = "--front-threads=2";
/** The system spreads connections by chance: with so many, each thread has some but once in a million runs. */
const connections = 21;
const certificates = join(import.meta.dirname, "../../../../../packages/transport/test/fixtures");
const certificate = (name: string): Uint8Array => readFileSync(join(certificates, name));

/** Each client has a connection of its own. */
function clientsOf({ port }: ServingMember, options: Partial<ClientOptions> = {}, count = connections): Client[] {
  const scheme = options.tls === undefined ? "http" : "https";
  return Array.from({ length: count }, () => {
    const client = createClient({ endpoints: `${scheme}://127.0.0.1:${port}`, ...options });
    onTestFinished(() => client.close());
    return client;
  });
}

const metric = async ({ port }: ServingMember, series: string): Promise<number> => {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics?quorate`)).text();
  return Number(
    page
      .split("\n")
      .find((line) => line.startsWith(series))
      ?.split(" ")
      .at(-1),
  );
};

const ownReads = (member: ServingMember, thread: number): Promise<number> =>
  metric(member, `quorate_front_thread_own_reads_total{thread="${thread}"}`);

/** A thread reads by itself only once its mirror is loaded, so a busy machine needs more than 30 rounds. */
const roundsMax = 300;

for (const count of [0, 2]) {
  it(`a member with ${count} front threads gives every connection the same answers, and counts all`, async () => {
    const member = await serve([`--front-threads=${count}`]);
    const clients = clientsOf(member);
    await Promise.all(clients.map((client, at) => client.text.put(`key/${at}`, `value ${at}`)));
    for (const client of clients) {
      const { entries, header } = await client.text.read(prefix("key/"), { limit: 2 });
      expect([entries.map(({ value }) => value), header.revision]).toEqual([
        ["value 0", "value 1"],
        BigInt(connections + 1),
      ]);
    }
    await expect(clients[0]?.text.put("", "x")).rejects.toMatchObject({ message: "etcdserver: key is not provided" });
    const put = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}';
    expect(await metric(member, `grpc_server_handled_total{grpc_code="OK",${put}`)).toBe(connections);
    expect(await metric(member, `grpc_server_handled_total{grpc_code="InvalidArgument",${put}`)).toBe(1);
    const took = 'etcd_server_request_duration_seconds_count{success="true",type="Put"}';
    expect(await metric(member, took)).toBe(connections);
    expect(await metric(member, "etcd_server_proposals_pending")).toBe(0);
    // That of the question itself among them.
    expect(await metric(member, "quorate_transport_connections")).toBeGreaterThan(connections);
    expect(await metric(member, "quorate_transport_messages_received_bytes_total")).toBeGreaterThan(0);
    if (count === 0) return;
    expect(await metric(member, 'quorate_front_thread_active_seconds_total{thread="2"}')).toBeGreaterThan(0);
  });
}

for (const count of [0, 2]) {
  it(`a member with ${count} front threads refuses clients for whom it has no files left, and says so once`, async () => {
    const member = await serve([`--front-threads=${count}`], { filesMax: 30 });
    const once: Partial<ClientOptions> = { attemptsMax: 1 };
    const guests = clientsOf(member, once, 15);
    // A connection without a call would become idle, and be closed to admit another.
    for (const guest of guests) await guest.text.watch("a").ready;
    const origin = "this process may open 30 files: LimitNOFILE= of its unit, or ulimit -n, can allow more";
    const rejection = `too many connections: no more than 15 may be open (${origin})`;
    for (const client of clientsOf(member, once, 5)) {
      await expect(client.text.get("a")).rejects.toMatchObject({ message: expect.stringContaining(rejection) });
    }
    const lines = member.log().filter(({ msg }) => msg === "refused connections");
    expect(lines.length).toBeGreaterThan(0);
    expect(lines.length).toBeLessThanOrEqual(Math.max(1, count)); // each thread has a log of its own
    expect(lines[0]).toMatchObject({ level: "warn", error: rejection });
    guests.pop()?.close();
    const [next] = clientsOf(member, {}, 1) as [Client];
    expect(await next.text.get("a")).toBeUndefined();
  });
}

it("front threads of followers and of the leader know every write that any member has acknowledged", async () => {
  const peers = await Promise.all([1, 2, 3].map(async (at) => [`m${at}`, `http://127.0.0.1:${await findFreePort()}`]));
  const initial = peers.map((peer) => peer.join("=")).join(",");
  const members = await Promise.all(
    peers.map(([name, url]) => {
      const own = [`--name=${name}`, `--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`];
      return serve(["--front-threads=1", `--initial-cluster=${initial}`, ...own]);
    }),
  );
  const clients = members.flatMap((member) => clientsOf(member, {}, 1));
  const fewestOwnReads = async () => Math.min(...(await Promise.all(members.map((member) => ownReads(member, 1)))));
  for (let round = 1; round <= roundsMax; round++) {
    await clients[round % 3]?.text.put("a", String(round));
    // So many lists at once are worth a thread's own reading, however slow the machine is.
    const reads = clients.flatMap((client) => Array.from({ length: 50 }, () => client.text.read(prefix("a"))));
    for (const { entries } of await Promise.all(reads)) expect(entries[0]?.value).toBe(String(round));
    if (round >= 30 && (await fewestOwnReads()) > 500) break;
  }
  expect(await fewestOwnReads()).toBeGreaterThan(500);
  const body = JSON.stringify({ key: btoa("a") });
  await fetch(`http://127.0.0.1:${members[1]?.port}/v3/kv/range`, {
    method: "POST",
    body,
    headers: { "user-agent": "web" },
  });
  const top = async () => (await (clients[0] as Client).call(rpcs.top, { windowSeconds: 900 })).clients;
  await expect.poll(async () => (await top())[0]?.load?.requests, { timeout: 10_000 }).toBeGreaterThan(30 * 151);
  expect((await top()).find(({ userAgent }) => userAgent === "web")).toMatchObject({
    address: "127.0.0.1",
    load: { requests: 1n },
  });
});

describe("a member with two front threads", () => {
  it("tells watchers of each thread what clients of the others write, and of leases that end", async () => {
    const member = await serve([threads]);
    const clients = clientsOf(member);
    const watches = clients.map((client) => client.text.watch(prefix("w/")));
    await Promise.all(watches.map((watch) => watch.ready));
    const [writer] = clients as [Client];
    const lease = await writer.leases.grant(2);
    const held = await writer.leases.hold({ ttlSeconds: 2 });
    await writer.text.put("w/held", "x", { lease: held.id });
    await writer.text.put("w/left", "x", { lease: lease.id });
    for (const watch of watches) {
      const seen: string[] = [];
      for await (const { type, key } of watch) if (seen.push(`${type} ${key}`) === 3) break;
      expect(seen).toEqual(["put w/held", "put w/left", "delete w/left"]);
    }
    // Renewed for longer than it would live.
    expect((await writer.text.get("w/held"))?.value).toBe("x");
    await held.release();
    expect(await writer.text.get("w/held")).toBeUndefined();
  });

  it("answers many reads in the threads, none of them older than what somebody was told before", async () => {
    const member = await serve([threads]);
    const clients = clientsOf(member, {}, 6);
    const [writer] = clients as [Client];
    await Promise.all(Array.from({ length: 500 }, (_, at) => writer.text.put(`k/${at}`, "0")));
    const allOwnReads = async () => (await ownReads(member, 1)) + (await ownReads(member, 2));
    let round = 0;
    while (round < 30 || (round < roundsMax && (await allOwnReads()) <= 5000)) {
      round += 1;
      await writer.text.put("k/7", String(round));
      if (round % 10 === 0) await writer.text.delete(`k/${round}`);
      const revision = (await writer.text.put("k/last", String(round))).header.revision;
      const serializable = round % 2 === 0;
      await Promise.all(
        clients.map(async (client) => {
          const gets = Array.from({ length: 40 }, () => client.text.get("k/7", { serializable }));
          // So many lists at once are worth a thread's own reading, however slow the machine is.
          const lists = Array.from({ length: 15 }, () => client.text.read(prefix("k/"), { limit: 9, serializable }));
          for (const { entries, header, count } of await Promise.all(lists)) {
            expect(header.revision).toBe(revision);
            expect([entries.length, count]).toEqual([9, 501n - BigInt(Math.floor(round / 10))]);
          }
          for (const found of await Promise.all(gets)) expect(found?.value).toBe(String(round));
        }),
      );
    }
    expect(await allOwnReads()).toBeGreaterThan(5000);
    expect(await metric(member, 'etcd_server_range_duration_seconds_count{success="true"}')).toBe(round * 6 * 55);
  });

  it("serves the gateway, the pages and locks", async () => {
    const member = await serve([threads]);
    const url = `http://127.0.0.1:${member.port}`;
    const response = await fetch(`${url}/v3/kv/put`, { method: "POST", body: '{"key":"YQ==","value":"Yg=="}' });
    expect(await response.json()).toMatchObject({ header: { revision: "2" } });
    expect(await (await fetch(`${url}/health`)).json()).toEqual({ health: "true", reason: "" });
    expect(await (await fetch(`${url}/readyz?verbose`)).text()).toContain("[+]linearizable_read ok");
    expect((await fetch(`${url}/console/`)).headers.get("content-type")).toContain("text/html");
    expect((await fetch(`${url}/v3/kv/put`)).status).toBe(501);
    expect((await fetch(`${url}/nothing`)).status).toBe(404);
    const lock = await fetch(`${url}/v3/lock/lock`, { method: "POST", body: '{"name":"bA=="}' });
    expect(await lock.json()).toMatchObject({ key: expect.any(String) });
  });

  it("knows clients by their certificates and tokens, at once on every thread", async () => {
    const tls = { ca: certificate("ca.crt"), cert: certificate("client.crt"), key: certificate("client.key") };
    const files = ["cert-file=server.crt", "key-file=server.key", "trusted-ca-file=ca.crt"];
    const flags = files.map((file) => `--${file.replace("=", `=${certificates}/`)}`);
    const member = await serve([threads, "--client-cert-auth", "--bcrypt-cost=4", ...flags], { scheme: "https" });
    const [admin] = clientsOf(member, { tls }, 1) as [Client];
    await admin.auth.addUser("root", "pw");
    await admin.auth.grantRole("root", "root");
    await admin.auth.addUser("alice", undefined);
    await admin.auth.addRole("mine");
    await admin.auth.grantPermission("mine", "readwrite", prefix("mine/"));
    await admin.auth.grantRole("alice", "mine");
    await admin.auth.enable();
    await Promise.all(
      clientsOf(member, { tls }).map(async (alice) => {
        await alice.text.put("mine/a", "x");
        await expect(alice.text.put("other", "x")).rejects.toMatchObject({ code: "etcd/permission-denied" });
      }),
    );
    const credentials = { user: "root", password: "pw" };
    await Promise.all(clientsOf(member, { tls, credentials }).map((root) => root.text.put("other", "x")));
    const { key: _, cert: __, ...anonymous } = tls;
    const [stranger] = clientsOf(member, { tls: anonymous, attemptsMax: 1 }, 1) as [Client];
    await expect(stranger.text.get("mine/a")).rejects.toMatchObject({ code: "client/unreachable" });
    expect(member.log().map(({ msg }) => msg)).toContain("rejected connection on client endpoint");
  });

  it("goes on when clients leave in the middle of their calls", async () => {
    const member = await serve([threads]);
    const [client, other] = clientsOf(member, {}, 2) as [Client, Client];
    const lock = await other.lock("l");
    const sockets = Array.from({ length: connections }, () => {
      const body = '{"name":"bA=="}';
      const socket = connect(member.port, "127.0.0.1");
      socket.write(`POST /v3/lock/lock HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      return socket;
    });
    const watch = client.text.watch(prefix("l"));
    await watch.ready;
    // All but one of them wait for their turn.
    while ((await client.text.read(prefix("l/"), { countOnly: true })).count < connections + 1)
      await client.text.get("l");
    for (const socket of sockets) socket.destroy();
    while ((await client.text.read(prefix("l/"), { countOnly: true })).count > 2) await client.text.get("l");
    await lock.release();
    expect(await metric(member, "etcd_server_proposals_pending")).toBe(0);
  });

  it("stops under load, and has every write that it has acknowledged", async () => {
    const member = await serve([threads]);
    const clients = clientsOf(member, { retryWrites: "never", attemptsMax: 1 });
    const acknowledged = new Map<string, string>();
    const load = clients.map(async (client, at) => {
      for (let count = 0; ; count++) {
        try {
          await client.text.put(`load/${at}`, String(count));
        } catch {
          return;
        }
        acknowledged.set(`load/${at}`, String(count));
      }
    });
    while (acknowledged.size < connections) await new Promise((resolve) => setImmediate(resolve));
    await member.stop();
    await Promise.all(load);
    const again = await serve([threads], { port: member.port, directory: member.directory });
    const [client] = clientsOf(again, {}, 1) as [Client];
    for (const [key, value] of acknowledged) {
      // The last write may have been carried out without an answer.
      expect(Number((await client.text.get(key))?.value)).toBeGreaterThanOrEqual(Number(value));
    }
  });

  it("does not share its port with a second member", async () => {
    const member = await serve([threads]);
    const second = await serve([threads], { port: member.port });
    expect(second.running).toBeUndefined();
    expect(second.log().at(-1)?.error).toBe(`listen tcp 127.0.0.1:${member.port}: bind: address already in use`);
  });

  it("serves a socket in the file system as well, from the main thread", async () => {
    const path = join(scratchDirectory(), "socket");
    const port = await findFreePort();
    const member = await serve([threads, `--listen-client-urls=http://127.0.0.1:${port},unix://${path}`], { port });
    const [near, far] = [`unix://${path}`, `http://127.0.0.1:${port}`].map((endpoints) => createClient({ endpoints }));
    await near?.text.put("a", "1");
    expect((await far?.text.get("a"))?.value).toBe("1");
    await far?.text.put("a", "2");
    expect((await near?.text.get("a"))?.value).toBe("2");
    const done = 'grpc_server_handled_total{grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV"';
    expect(await metric(member, done)).toBe(2);
    near?.close();
    far?.close();
  });

  it("does not start with a certificate that cannot be read", async () => {
    const flags = [threads, `--cert-file=${certificates}/server.crt`, `--key-file=${certificates}/client.key`];
    const member = await serve(flags, { scheme: "https", port: await findFreePort() });
    expect(member.running).toBeUndefined();
  });
});
