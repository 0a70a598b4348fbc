import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Client, type ClientOptions, createClient, rpcs } from "@quorate/client";
import { findFreePort } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { serve, type ServingMember } from "../../support/serving-member.js";
import { scratchDirectory } from "./scratch.js";

const fast = ["--heartbeat-interval=10", "--election-timeout=100", "--bcrypt-cost=4"];
const fixture = (name: string): string =>
  join(import.meta.dirname, "../../../../../packages/transport/test/fixtures", name);

function clientOf({ port }: ServingMember, options: Partial<ClientOptions> = {}): Client {
  const scheme = options.tls === undefined ? "http" : "https";
  const client = createClient({ endpoints: `${scheme}://127.0.0.1:${port}`, timeoutMs: 600_000, ...options });
  onTestFinished(() => client.close());
  return client;
}

async function snapshotOf(client: Client): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const { bytes } of client.maintenance.snapshot()) chunks.push(bytes);
  return Buffer.concat(chunks);
}

const notCaughtUp = "serves no data until it has caught up with a quorum";
const messages = (member: ServingMember): string[] => member.log().map(({ msg }) => msg);

describe("a member that is restarted without a quorum", () => {
  it.each([0, 2])(
    "serves its status with %i front threads, and its data only when the quorum is back",
    async (threads) => {
      const [own, other] = [`http://127.0.0.1:${await findFreePort()}`, `http://127.0.0.1:${await findFreePort()}`];
      const at = (url: string): string[] => [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`];
      const cluster = `--initial-cluster=one=${own},two=${other}`;
      const [one, two] = [{ directory: scratchDirectory() }, { directory: scratchDirectory() }];
      const flagsOfTwo = [...fast, ...at(other), cluster, "--name=two"];
      const first = await Promise.all([serve([...fast, ...at(own), cluster], one), serve(flagsOfTwo, two)]);
      await clientOf(first[0]).text.put("colour", "crimson");
      for (const member of first) await member.stop();
      rmSync(join(one.directory, "log"));

      const flags = [...fast, ...at(own), cluster, `--front-threads=${threads}`];
      const survivor = await serve(flags, { ...one, awaitsReadiness: false });
      const client = clientOf(survivor);
      const once = clientOf(survivor, { attemptsMax: 1 });
      await expect(snapshotOf(once)).rejects.toThrow(notCaughtUp);
      await expect(once.text.get("colour", { serializable: true })).rejects.toThrow(notCaughtUp);
      expect((await client.cluster.members({ serializable: true })).members).toHaveLength(2);
      expect((await client.maintenance.status()).errors).toEqual(["etcdserver: no leader"]);
      await client.maintenance.defragment();
      expect((await client.call(rpcs.diagnose, {})).findings).not.toEqual([]);
      const statusOf = async (path: string) => (await fetch(`http://127.0.0.1:${survivor.port}${path}`)).status;
      const paths = ["/livez", "/metrics", "/version", "/health", "/readyz?exclude=linearizable_read"];
      expect(await Promise.all(paths.map(statusOf))).toEqual([200, 200, 200, 503, 503]);
      expect(await client.maintenance.isServing()).toBe(false);
      expect((await client.call(rpcs.healthCheck, {})).status).toBe(1);
      await expect.poll(() => messages(survivor).join()).toContain("no leader is reachable");
      expect(messages(survivor)).not.toContain("ready to serve client requests");
      expect(messages(survivor)).not.toContain("notifying init daemon");

      await serve(flagsOfTwo, two);
      await survivor.running?.ready;
      await expect.poll(() => client.maintenance.isServing()).toBe(true);
      await expect.poll(() => messages(survivor)).toContain("ready to serve client requests");
      expect((await snapshotOf(client)).includes("crimson")).toBe(true);
      expect(await client.text.get("colour", { serializable: true })).toMatchObject({ value: "crimson" });
    },
  );

  it("enforces authentication, and gives an administrator with a client certificate a diagnosis, but no data", async () => {
    const flags = [
      ...fast,
      `--cert-file=${fixture("server.crt")}`,
      `--key-file=${fixture("server.key")}`,
      `--trusted-ca-file=${fixture("ca.crt")}`,
      "--client-cert-auth",
    ];
    const tlsOf = (name: string) => ({
      ca: readFileSync(fixture("ca.crt")),
      cert: readFileSync(fixture(`${name}.crt`)),
      key: readFileSync(fixture(`${name}.key`)),
    });
    const place = { scheme: "https", directory: scratchDirectory() } as const;
    const first = await serve(flags, place);
    const alice = clientOf(first, { tls: tlsOf("client") });
    await alice.text.put("colour", "crimson");
    for (const user of ["root", "alice"]) {
      await alice.auth.addUser(user, undefined);
      await alice.auth.grantRole(user, "root");
    }
    await alice.auth.enable();
    await alice.cluster.add([`http://127.0.0.1:${await findFreePort()}`]);
    await first.stop();

    const survivor = await serve(flags, { ...place, awaitsReadiness: false });
    const administrator = clientOf(survivor, { tls: tlsOf("client") });
    expect((await administrator.call(rpcs.diagnose, {})).findings).not.toEqual([]);
    await expect(snapshotOf(clientOf(survivor, { tls: tlsOf("client"), attemptsMax: 1 }))).rejects.toThrow(notCaughtUp);
    const anonymous = clientOf(survivor, { tls: tlsOf("nocn") });
    await expect(anonymous.call(rpcs.diagnose, {})).rejects.toThrow("user name is empty");
  });
});
