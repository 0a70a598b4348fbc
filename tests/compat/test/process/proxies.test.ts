import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, prefix, type WatchEvent } from "@quorate/client";
import { findFreePort, makeCertificates, MemberProcess, until } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { FrontProgram } from "./front-program.js";

let member: MemberProcess;
beforeAll(async () => {
  member = await MemberProcess.launch();
});
afterAll(() => member.dispose());

const through = (program: FrontProgram, more = {}) => createClient({ endpoints: program.address, ...more });
const front = (name: "gateway" | "grpc-proxy", ...flags: string[]) =>
  FrontProgram.launch(name, `--endpoints=${member.clientUrl}`, ...flags);

/** The value of a metric that the proxy shows of itself. */
async function metric(proxy: FrontProgram, name: string): Promise<number> {
  const text = await (await fetch(`http://${proxy.address}/proxy/metrics`)).text();
  return Number(new RegExp(`^${name} (.*)$`, "m").exec(text)?.[1]);
}

describe("grpc-proxy start", () => {
  it("shares watches, and answers repeated reads from memory until somebody writes", async () => {
    await using proxy = await front("grpc-proxy");
    await using client = through(proxy);
    await using direct = createClient({ endpoints: member.clientUrl });
    const read = () => client.text.get("shared", { serializable: true });
    await client.text.put("shared", "1");
    expect([(await read())?.value, (await read())?.value]).toEqual(["1", "1"]);
    expect(await metric(proxy, "etcd_grpc_proxy_cache_hits_total")).toBe(1);
    await direct.text.put("shared", "2");
    expect((await read())?.value).toBe("2");

    const others = Array.from({ length: 3 }, () => through(proxy));
    const watches = others.map((one) => one.text.watch("shared"));
    await Promise.all(watches.map((watch) => watch.ready));
    await direct.text.put("shared", "3");
    for (const watch of watches) {
      for await (const event of watch) {
        expect(event.type === "put" && event.entry.value).toBe("3");
        break;
      }
    }
    expect(await metric(proxy, "etcd_grpc_proxy_events_coalescing_total")).toBe(2);
    for (const one of others) one.close();
  });

  it("keeps its clients within a namespace", async () => {
    await using proxy = await front("grpc-proxy", "--namespace=app/");
    await using client = through(proxy);
    await using direct = createClient({ endpoints: member.clientUrl });
    await direct.text.put("outside", "");
    const watch = client.text.watch(prefix(""));
    await watch.ready;
    await client.text.put("a", "1");
    expect(await direct.text.get("app/a")).toMatchObject({ value: "1" });
    expect((await client.text.read(prefix(""))).entries.map(({ key }) => key)).toEqual(["a"]);
    const seen: WatchEvent<string, string>[] = [];
    for await (const event of watch) {
      seen.push(event);
      break;
    }
    expect(seen).toMatchObject([{ type: "put", key: "a" }]);
  });

  it("goes on when its member has been away, and leaves out addresses where nobody listens", async () => {
    await using own = await MemberProcess.launch();
    await using proxy = await FrontProgram.launch(
      "grpc-proxy",
      `--endpoints=127.0.0.1:${await findFreePort()},${own.clientUrl}`,
    );
    await using client = through(proxy);
    const watch = client.text.watch("a");
    await watch.ready;
    await client.text.put("a", "1");
    await own.stop("SIGKILL");
    own.start();
    await client.text.put("a", "2", { retryWrites: "always" });
    const values: string[] = [];
    for await (const event of watch) {
      if (event.type === "put") values.push(event.entry.value);
      if (event.type === "put" && event.entry.value === "2") break;
    }
    expect([...new Set(values)]).toEqual(["1", "2"]);
  });

  it("shows a restored cluster to live views and in cached reads", async () => {
    await using own = await MemberProcess.launch();
    const [data, backup] = [join(own.directory, "data"), join(own.directory, "backup")];
    await using proxy = await FrontProgram.launch("grpc-proxy", `--endpoints=${own.clientUrl}`);
    await using client = through(proxy, { retryWrites: "always", timeoutMs: 60_000, attemptsMax: 1_000 });
    const cached = async () => (await client.text.get("mode", { serializable: true }))?.value;
    await client.text.put("mode", "good");
    await own.stop();
    cpSync(data, backup, { recursive: true });
    own.start();
    await client.text.put("mode", "bad");
    await using view = await client.text.view("mode");
    expect([view.get("mode"), await cached()]).toEqual(["bad", "bad"]);
    await own.stop();
    rmSync(data, { recursive: true });
    cpSync(backup, data, { recursive: true });
    own.start();
    await until("the view to follow", () => view.isConnected && view.get("mode") === "good");
    expect(await cached()).toBe("good");
  });

  it("never answers from memory who has no right to the answer", async () => {
    await using own = await MemberProcess.launch();
    await using proxy = await FrontProgram.launch("grpc-proxy", `--endpoints=${own.clientUrl}`);
    await using direct = createClient({ endpoints: own.clientUrl });
    await using client = through(proxy);
    const read = () => client.text.get("secret", { serializable: true });
    await client.text.put("secret", "1");
    await read();
    expect((await read())?.value).toBe("1");
    await direct.auth.addUser("root", "r");
    await direct.auth.grantRole("root", "root");
    await direct.auth.enable();
    await expect(read()).rejects.toMatchObject({ message: "etcdserver: user name is empty" });
    await using root = through(proxy, { credentials: { user: "root", password: "r" } });
    expect((await root.text.get("secret", { serializable: true }))?.value).toBe("1");
    await expect(read()).rejects.toMatchObject({ message: "etcdserver: user name is empty" });
  });

  it("speaks TLS with its member and with its clients", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-proxy-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const { ca, cert, key } = makeCertificates(directory);
    const own = [`--cert-file=${cert}`, `--key-file=${key}`];
    await using secure = await MemberProcess.launch({ scheme: "https", flags: own });
    const pages = `127.0.0.1:${await findFreePort()}`;
    const flags = [`--endpoints=${secure.clientUrl}`, `--cacert=${ca}`, `--metrics-addr=http://${pages}`];
    await using proxy = await FrontProgram.launch("grpc-proxy", ...flags, ...own);
    await using client = createClient({ endpoints: `https://${proxy.address}`, tls: { ca: { file: ca } } });
    const watch = client.text.watch("a");
    await watch.ready;
    await client.text.put("a", "1");
    for await (const event of watch) {
      expect(event.type === "put" && event.entry.value).toBe("1");
      break;
    }
    expect(await (await fetch(`http://${pages}/metrics`)).text()).toContain("etcd_server_has_leader 1");

    // Without the authority the member is a stranger, and nothing is said to it.
    await using wary = await FrontProgram.launch("grpc-proxy", `--endpoints=${secure.clientUrl}`);
    await using stranger = through(wary, { attemptsMax: 1 });
    await expect(stranger.text.get("a")).rejects.toMatchObject({ message: expect.stringMatching(/certificate/) });
  });

  it("logs the endpoints that it has synced", async () => {
    const { port } = new URL(member.clientUrl);
    await using proxy = await FrontProgram.launch(
      "grpc-proxy",
      `--endpoints=:${port}`,
      "--endpoints-auto-sync-interval=1s",
    );
    const line = `"msg":"Resolver state updated","endpoints":["${member.clientUrl}"]`;
    await expect.poll(() => proxy.log, { timeout: 30_000 }).toContain(line);
  });

  it("tells clients of the proxies that are registered", async () => {
    await using proxy = await front(
      "grpc-proxy",
      "--resolver-prefix=proxies",
      "--resolver-ttl=5",
      "--advertise-client-url=one:1",
    );
    await using client = through(proxy);
    await expect
      .poll(() => client.text.get("proxies/one:1"))
      .toMatchObject({ value: expect.stringContaining('"Addr":"one:1"') });
    expect((await client.cluster.members()).members).toMatchObject([{ clientUrls: ["one:1"] }]);
  });
});

describe("gateway start", () => {
  it("carries connections to a member that works", async () => {
    const nobody = `127.0.0.1:${await findFreePort()}`;
    await using gateway = await FrontProgram.launch("gateway", `--endpoints=${nobody},${member.clientUrl}`);
    for (let round = 0; round < 3; round += 1) {
      await using client = through(gateway);
      await client.text.put("by gateway", String(round));
    }
    expect(gateway.log).toContain('"msg":"deactivated endpoint"');
    expect(gateway.log).toContain(nobody);
  });
});

describe("a program that cannot start", () => {
  const wrong: ["gateway" | "grpc-proxy", string, string][] = [
    ["grpc-proxy", "--endpoint=a", "unknown flag: --endpoint"],
    ["grpc-proxy", "--endpoints=ftp://a", 'cannot use the endpoint "ftp://a"'],
    ["grpc-proxy", "--resolver-prefix=a", "invalid resolver-ttl 0"],
    ["grpc-proxy", "--cacert=/nowhere", "/nowhere: no such file or directory"],
    ["grpc-proxy", "--experimental-leasing-prefix=a", "not available"],
    ["gateway", "--cert=a", "--cert and --key are needed together"],
    ["gateway", "--endpoints=", "no endpoints"],
    ["gateway", "--listen-addr=2379", 'cannot listen on "2379"'],
  ];
  for (const [name, flag, message] of wrong) {
    it(`says why in one line: ${name} ${flag}`, async () => {
      const program = new FrontProgram(name, await findFreePort(), [flag]);
      const [code, output] = [await program.ended, program.log];
      expect(code).toBe(1);
      expect(output).toMatch(/^Error: .*\n$/);
      expect(output).toContain(message);
    });
  }
});
