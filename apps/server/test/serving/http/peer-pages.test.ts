import { expect, test, vi } from "vitest";
import { createPeerHandler, type EtcdPeerHandling, peerCalls } from "../../../src/serving/http/peer-pages.js";

async function statusOf(path: string, pages: ReturnType<EtcdPeerHandling["pages"]>): Promise<number> {
  const handler = createPeerHandler({} as never, () => undefined, { pages: () => pages, onRejected: () => {} });
  const request = new Request(`http://peer${path}`, { method: "POST" });
  return (await handler(request, { method: "POST" } as never, undefined)).status;
}

const stopped = { isOpen: false, advertisedEtcdVersion: () => "3.5.0", serve: () => undefined };

// An etcd follower keeps forwarding renewals to its last leader while that one restarts as Quorate.
test.each([
  ["is starting", "starting"],
  ["has no routes yet", { ...stopped, isOpen: true }],
  ["is stopping", stopped],
  ["does not migrate", undefined],
] as const)("a member that %s does not tell etcd that a lease is unknown", async (_, pages) => {
  expect(await statusOf("/leases", pages)).toBe(503);
  expect(await statusOf("/leases/internal", pages)).toBe(503);
});

test("other paths are not found once the member has started", async () => {
  expect(await statusOf("/other", undefined)).toBe(404);
});

test.each([
  ["/members", undefined, [], 503],
  ["/raft/probing", undefined, [], 404],
  ["/raft/probing", stopped, [], 404],
  ["/raft/probing", undefined, [["X-Server-From", "1"]], undefined],
  ["/raft/probing", "starting", [], undefined],
  ["/raft/probing", { ...stopped, isOpen: true }, [], undefined],
  ["/health", undefined, [], undefined],
] as const)(
  "GET %s, with the migration %j and the headers %j, gets %s without Fetch",
  (target, pages, headers, status) => {
    const answer = vi.fn();
    const { handle } = peerCalls({} as never, () => undefined, { pages: () => pages, onRejected: () => {} });
    expect(handle({ info: { method: "GET", target }, headers, answer } as never)).toBe(status !== undefined);
    expect(answer.mock.calls[0]?.[0]).toBe(status);
  },
);
