import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Connection } from "../src/member/connection.js";
import { UnknownOutcomeError } from "../src/member/gateway.js";

const servers: Server[] = [];
afterEach(() => {
  vi.unstubAllGlobals();
  for (const server of servers.splice(0)) server.close();
});

/** A member that answers, or hangs up. @returns its URL, and the paths that it was asked for. */
async function launch({
  isAnswering: isResponding,
}: {
  isAnswering: boolean;
}): Promise<{ url: string; asked: string[] }> {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url ?? "");
    if (isResponding) response.end("{}");
    else request.socket.destroy();
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked };
}

describe("Connection", () => {
  it("asks another member when its own hangs up, but not for what may be done only once", async () => {
    const [own, other] = [await launch({ isAnswering: false }), await launch({ isAnswering: true })];
    const connection = new Connection();
    connection.setMembers([
      { ID: "1", name: "own", clientURLs: [own.url] },
      { ID: "2", name: "other", clientURLs: [other.url] },
    ]);
    connection.origin.value = own.url;
    await expect(connection.call("cluster/member/add", {}, { repeat: "once" })).rejects.toThrow(UnknownOutcomeError);
    expect(other.asked).toEqual([]);
    expect(connection.state.value).toEqual({ kind: "connected" });
    expect(await connection.call("kv/range", {})).toEqual({});
    expect(other.asked).toEqual(["/v3/kv/range"]);
    expect(connection.state.value).toEqual({ kind: "moved", from: own.url, to: other.url });
  });

  it.each([
    ["is in an election", false],
    ["is gone", true],
  ])("asks for a login at a restarted member only if its own is gone: it %s", async (_, isGone) => {
    vi.stubGlobal("fetch", async (url: string) => {
      if (url.startsWith("http://restarted")) return Response.json({ code: 16, message: "invalid" }, { status: 401 });
      if (isGone) throw new TypeError("refused");
      return Response.json({ code: 14, message: "etcdserver: leader changed" }, { status: 503 });
    });
    const connection = new Connection();
    connection.setMembers([{ ID: "2", clientURLs: ["http://restarted"] }]);
    await expect(connection.call("kv/range", {})).rejects.toThrow(isGone ? "invalid" : "leader changed");
    expect([connection.needsLogin.value, connection.origin.value]).toEqual([isGone, isGone ? "http://restarted" : ""]);
  });

  it.each([
    ["RAFT NO LEADER", "etcdserver: no leader"],
    ["", "etcdserver: request timed out"],
  ])("explains a login that times out while /health says %j", async (reason, message) => {
    const timeout = { code: 14, message: "etcdserver: request timed out" };
    vi.stubGlobal("fetch", async (url: string) =>
      Response.json(url.startsWith("/health") ? { reason } : timeout, { status: 503 }),
    );
    const connection = new Connection();
    await expect(connection.authenticate("root", "secret")).rejects.toThrow(message);
  });
});
