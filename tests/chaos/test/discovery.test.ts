import { createClient } from "@quorate/client";
import { isInstalled, MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";

/** A member that is told of no other, but where to find them. */
function initialMember(name: string, registry: MemberProcess, flags: readonly string[] = []): Promise<MemberProcess> {
  const discovery = [`--discovery-endpoints=${registry.clientUrl}`, "--discovery-token=t", "--initial-cluster="];
  return MemberProcess.prepare({ name, flags: [...discovery, ...flags] });
}

async function namesIn(member: MemberProcess): Promise<readonly string[]> {
  await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000, attemptsMax: 1000 });
  await client.text.put(member.clientUrl, "here");
  const { members } = await client.cluster.members();
  return members.map(({ name }) => name).sort();
}

const sizeKey = "/_etcd/registry/t/_config/size";

describe("discovery by another cluster", () => {
  for (const binary of [undefined, "etcd"]) {
    // The full check installs an etcd; elsewhere there may be none.
    it.skipIf(binary !== undefined && !isInstalled(binary))(
      `brings three together by ${binary ?? "a member"}`,
      async () => {
        await using registry = await MemberProcess.launch({ binary });
        await using client = createClient({ endpoints: registry.clientUrl });
        await client.text.put(sizeKey, "3");
        await using one = await initialMember("one", registry);
        await using two = await initialMember("two", registry);
        await using three = await initialMember("three", registry);
        for (const member of [one, two, three]) member.start();
        // A member has no name in the list until it has published it, which it does before it serves.
        await Promise.all([namesIn(one), namesIn(two)]);
        expect(await namesIn(three)).toEqual(["one", "three", "two"]);
        expect(await namesIn(one)).toEqual(["one", "three", "two"]);

        await using late = await initialMember("late", registry);
        late.start();
        expect(await late.exit).toEqual({ code: 1, signal: undefined });
        expect(late.log).toContain("failed to join discovery cluster (discovery: cluster is full)");

        // With a log a member knows the others, and the registry is not needed any more.
        await one.stop();
        await registry.stop();
        one.start();
        expect(await namesIn(one)).toEqual(["one", "three", "two"]);
        expect(one.log).toContain("discovery token is ignored since cluster already initialized");
      },
    );
  }

  it("logs in, and says what the registry refuses", async () => {
    await using registry = await MemberProcess.launch();
    await using client = createClient({ endpoints: registry.clientUrl });
    await client.text.put(sizeKey, "1");
    for (const user of ["root", "finder"]) await client.auth.addUser(user, "secret");
    await client.auth.grantRole("root", "root");
    await client.auth.enable();
    const ends = async (flags: readonly string[]): Promise<string> => {
      await using member = await initialMember("one", registry, flags);
      member.start();
      expect(await member.exit).toEqual({ code: 1, signal: undefined });
      return member.log;
    };
    expect(await ends([])).toContain("failed to join discovery cluster (etcdserver: user name is empty)");
    expect(await ends(["--discovery-user=root", "--discovery-password=wrong"])).toContain("authentication failed");
    expect(await ends(["--discovery-user=finder", "--discovery-password=secret"])).toContain("permission denied");
    expect(await ends(["--discovery-cacert=/nowhere"])).toContain("is not encrypted, but TLS settings are given");
    await using member = await initialMember("one", registry, ["--discovery-user=root", "--discovery-password=secret"]);
    member.start();
    expect(await namesIn(member)).toEqual(["one"]);
  });
});
