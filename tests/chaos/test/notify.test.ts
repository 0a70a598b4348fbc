import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberClient } from "@quorate/tests-crash";
import { type Background, Cluster, isInstalled, MemberProcess, openNotifySocket } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const canNotify = process.platform === "linux" && isInstalled("perl");
const notices = ({ lines }: Background): string[] => lines.filter((line) => /^(READY|STOPPING)=/.test(line));

async function openSocket(): Promise<{ path: string; init: Background }> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-notify-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "socket");
  const init = await openNotifySocket(path);
  onTestFinished(() => init.signal("SIGKILL"));
  return { path, init };
}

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
    const socket = await openSocket();
    await using member = await MemberProcess.prepare({ environment: { NOTIFY_SOCKET: socket.path } });
    member.start();
    await socket.init.printed("READY=1");
    expect(await serves(member)).toBe(true);
    expect(notices(socket.init)).toEqual(["READY=1"]);
    await member.stop("SIGTERM", 60_000);
    await socket.init.printed("STOPPING=1");
    expect(notices(socket.init)).toEqual(["READY=1", "STOPPING=1"]);
  });

  it("is not ready before its cluster has a quorum", async () => {
    const socket = await openSocket();
    const optionsOf = (name: string) => (name === "m1" ? { environment: { NOTIFY_SOCKET: socket.path } } : {});
    await using cluster = await new Cluster({ size: 3, optionsOf }).prepare();
    const [one, two] = cluster.members as [MemberProcess, MemberProcess];
    one.start();
    // It has waited for as long as a request may take by then.
    await one.waitForLog("failed to publish local member to cluster through raft");
    expect(one.log).not.toContain("notifying init daemon");
    expect(notices(socket.init)).toEqual([]);
    two.start();
    await socket.init.printed("READY=1");
    expect(await serves(one)).toBe(true);
    expect(notices(socket.init)).toEqual(["READY=1"]);
  });
});
