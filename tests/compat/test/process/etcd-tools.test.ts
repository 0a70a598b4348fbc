// What entry points, operators and monitors match in etcd's log and in the process list. docs/install.md and docs/reference/diagnosis.md name them.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Cluster, eventually, MemberProcess, memberBinary } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";

const bin = dirname(memberBinary());
const established = "established TCP streaming connection with remote peer";
const removed = "the member has been permanently removed from the cluster";
const mismatch = '"error":"cluster ID mismatch"';

/** Bitnami's entry point starts a member that has data, and decides by the first of these whether it is still a member. */
function verdictIn(log: string): string | undefined {
  const others = ["ignored streaming request; ID mismatch", '"level":"fatal"'];
  return new RegExp([established, removed, mismatch, ...others].join("|")).exec(log)?.[0];
}

async function verdictAfterStart(member: MemberProcess): Promise<string> {
  const { length } = member.log;
  member.start();
  return eventually(() => verdictIn(member.log.slice(length)) ?? expect.fail(member.log.slice(length)));
}

async function call(member: MemberProcess, path: string, request: object = {}) {
  const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(request) });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as { header: { member_id: string; cluster_id: string } };
}

describe("the log", () => {
  it("tells a restarted member from a removed one, and has the IDs, elections and lost connections", async () => {
    await using cluster = await new Cluster({ size: 3 }).launch();
    const [first, , third] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
    const { header } = await eventually(() => call(third, "kv/range", { key: "YQ==" }));
    const [id, clusterId] = [header.member_id, header.cluster_id].map((text) => BigInt(text).toString(16));
    const ids = `"local-member-id":"${id}","cluster-id":"${clusterId}"`;
    expect(third.log).toContain(`"msg":"starting local member",${ids}`);
    expect(third.log).toContain("ready to serve client requests");
    expect(third.log).toContain("elected leader");
    expect(cluster.members.map(({ log }) => log).join()).toMatch(/"[0-9a-f]+ is starting a new election at term \d+"/);

    await eventually(() => expect(first.log).toMatch(new RegExp(`${established}.*"remote-peer-id":"${id}"`)));
    await third.stop();
    await first.waitForLog("lost TCP streaming connection with remote peer");
    expect(await verdictAfterStart(third)).toBe(established);
    await third.waitForLog(`"msg":"restarting local member",${ids}`);

    await third.stop();
    await eventually(() => call(first, "cluster/member/remove", { ID: header.member_id }));
    // A member that has not applied the removal yet would still accept the connection.
    for (const member of cluster.members.slice(0, 2)) await member.waitForLog("removed remote peer");
    expect(await verdictAfterStart(third)).toBe(removed);
    expect(await third.exit).toMatchObject({ code: 0 });
  });

  it("tells a member that its peers belong to another cluster", async () => {
    await using cluster = await new Cluster({
      size: 2,
      optionsOf: (name) => ({ flags: [`--initial-cluster-token=${name}`] }),
    }).prepare();
    const [first, second] = cluster.members as [MemberProcess, MemberProcess];
    const ignored = "request sent was ignored due to cluster ID mismatch";
    for (const member of cluster.members) member.explain(new RegExp(ignored));
    first.start();
    await first.waitForLog("serving peer traffic");
    expect(await verdictAfterStart(second)).toBe(mismatch);
    await eventually(() => expect(second.log).toMatch(new RegExp(`"level":"error".*${ignored}`)));
  });
});

// Other systems have no /proc.
describe.runIf(existsSync("/proc/self/comm"))("the process list (needs Linux)", () => {
  const shown = (member: MemberProcess, file: string) =>
    readFileSync(`/proc/${member.pid}/${file}`, "utf8").replaceAll("\0", " ").trim();
  const flags = ["--discovery-password=secret", "--client-cert-auth=false"];

  it.each([
    { binary: "etcd", name: "etcd", environment: { PATH: `${bin}:${process.env.PATH}` } },
    { binary: join(bin, "etcd"), name: "etcd", environment: { PATH: "/usr/bin:/bin" } },
    { binary: join(bin, "quorate"), name: "quorate", environment: { PATH: "/usr/bin:/bin" } },
  ])("shows $binary with its name and its flags", async ({ binary, name, environment }) => {
    await using member = await MemberProcess.launch({ binary, flags, environment });
    await member.waitForLog("ready to serve client requests");
    expect(shown(member, "comm")).toBe(name);
    const words = shown(member, "cmdline").split(" ");
    expect(words.slice(0, 2)).toEqual([binary, "--name=default"]);
    expect(words.slice(-2)).toEqual(["--discovery-password=***", "--client-cert-auth=false"]);
  });
});
