import { expect, test } from "vitest";
import { createPeerHandler, type EtcdPeerHandling } from "../../../src/api/http/peer-pages.js";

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
