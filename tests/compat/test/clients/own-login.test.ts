import { createClient, prefix } from "@quorate/client";
import { killMembers, MemberProcess } from "@quorate/tests-harness";
import { afterAll, describe, expect, it } from "vitest";

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

describe("a login of the client library", () => {
  afterAll(killMembers);

  it("outlives its tokens: calls, watches, leases and locks go on with new ones", async () => {
    await using member = await MemberProcess.launch({ flags: ["--auth-token-ttl=1"] });
    await using before = createClient({ endpoints: member.clientUrl });
    for (const user of ["root", "ann"]) await before.auth.addUser(user, "pw");
    await before.auth.addRole("root");
    await before.auth.grantRole("root", "root");
    await before.auth.addRole("jobs");
    await before.auth.grantPermission("jobs", "readwrite", prefix("jobs/"));
    await before.auth.grantRole("ann", "jobs");
    await before.auth.enable();

    await using client = createClient({
      endpoints: member.clientUrl,
      credentials: { user: "ann", password: "pw" },
    });
    const lost: unknown[] = [];
    await using lease = await client.leases.hold({ ttlSeconds: 2, onLost: (error) => lost.push(error) });
    await client.text.put("jobs/held", "", { lease: lease.id });
    await using lock = await client.lock("jobs/lock", { lease });
    const watch = client.text.watch("jobs/a");
    await watch.ready;
    // Members forget a token that has not been used for a second, and the lease has to be renewed several times.
    await pause(5_000);
    await client.text.put("jobs/a", "1");
    for await (const event of watch) {
      expect(event).toMatchObject({ type: "put", entry: { value: "1" } });
      break;
    }
    expect(await client.text.get("jobs/held")).toBeDefined();
    expect([lost, lock.signal.aborted]).toEqual([[], false]);
    await expect(client.text.put("elsewhere", "1")).rejects.toMatchObject({ code: "etcd/permission-denied" });
  });
});
