import { MemberClient } from "@quorate/tests-crash";
import { Cluster, MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { canNotify, NotifySocket } from "./support/notify-socket.js";

/** One request, once: it is answered, or this throws. */
async function serves(member: MemberProcess): Promise<boolean> {
  const client = new MemberClient(member.clientPort);
  try {
    return (await client.get("a")).revision > 0;
  } finally {
    client.close();
  }
}

// It needs Linux, and Perl for the other end of the socket.
describe.skipIf(!canNotify)("a member under an init system", () => {
  it("is ready when a client is served, and says that it stops", async () => {
    using socket = await NotifySocket.open();
    await using member = await MemberProcess.prepare({ environment: { NOTIFY_SOCKET: socket.path } });
    member.start();
    expect(await socket.next()).toBe("READY=1");
    expect(await serves(member)).toBe(true);
    expect(socket.notices).toEqual(["READY=1"]);
    await member.stop("SIGTERM", 60_000);
    expect(await socket.next()).toBe("STOPPING=1");
    expect(socket.notices).toEqual(["READY=1", "STOPPING=1"]);
  });

  it("is not ready before its cluster has a quorum", async () => {
    using socket = await NotifySocket.open();
    const optionsOf = (name: string) => (name === "m1" ? { environment: { NOTIFY_SOCKET: socket.path } } : {});
    await using cluster = await new Cluster({ size: 3, optionsOf }).prepare();
    const [one, two] = cluster.members as [MemberProcess, MemberProcess];
    one.start();
    // It has waited for as long as a request may take by then.
    await one.waitForLog("failed to publish local member to cluster through raft");
    expect(one.log).not.toContain("notifying init daemon");
    expect(socket.notices).toEqual([]);
    two.start();
    expect(await socket.next()).toBe("READY=1");
    expect(await serves(one)).toBe(true);
    expect(socket.notices).toEqual(["READY=1"]);
  });
});
