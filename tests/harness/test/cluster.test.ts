import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { Cluster, type MemberProcess } from "../src/index.js";

const binary = fileURLToPath(new URL("fixtures/fake-member.mjs", import.meta.url));

async function flagsOf(member: MemberProcess): Promise<string[]> {
  if (!member.isRunning) member.start();
  await member.waitForLog("\n");
  return member.log.trim().split(" ");
}

describe("Cluster", () => {
  it("tells each member of all the others, and puts its own flags last", async () => {
    const optionsOf = (name: string) => ({ flags: [`--own=${name}`] });
    await using cluster = await new Cluster({ size: 2, binary, flags: ["--common"], optionsOf }).launch();
    const [one, two] = cluster.members as [MemberProcess, MemberProcess];
    const initial = `--initial-cluster=m1=${one.peerUrl},m2=${two.peerUrl}`;
    expect((await flagsOf(one)).slice(-3)).toEqual([initial, "--common", "--own=m1"]);
    expect((await flagsOf(two)).slice(-3)).toEqual([initial, "--common", "--own=m2"]);
  });

  it("advertises the ports of peer proxies", async () => {
    await using cluster = await new Cluster({ size: 1, binary, peerScheme: "https", hasPeerProxies: true }).prepare();
    const [member] = cluster.members as [MemberProcess];
    expect(member.advertisedPeerPort).not.toBe(member.peerPort);
    expect(await flagsOf(member)).toEqual(
      expect.arrayContaining([
        `--listen-peer-urls=https://127.0.0.1:${member.peerPort}`,
        `--initial-advertise-peer-urls=https://127.0.0.1:${member.advertisedPeerPort}`,
        `--initial-cluster=m1=https://127.0.0.1:${member.advertisedPeerPort}`,
      ]),
    );
  });

  it("gives a newcomer a new name and the members that are left", async () => {
    await using cluster = await new Cluster({ size: 2, binary }).prepare();
    const [one, two] = cluster.members as [MemberProcess, MemberProcess];
    await cluster.discard(two);
    const three = await cluster.prepareNewcomer();
    expect((await flagsOf(three)).slice(-2)).toEqual([
      "--initial-cluster-state=existing",
      `--initial-cluster=m1=${one.peerUrl},m3=${three.peerUrl}`,
    ]);
  });

  it("leaves nothing behind when a member does not start", async () => {
    const cluster = new Cluster({ size: 2, binary, optionsOf: (name) => ({ flags: name === "m2" ? ["--fail"] : [] }) });
    await expect(cluster.launch()).rejects.toThrow("it ended while starting");
    expect(cluster.members.map((member) => member.isRunning || existsSync(member.directory))).toEqual([false, false]);
  });
});
