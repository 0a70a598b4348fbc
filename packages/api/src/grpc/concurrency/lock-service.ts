import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from "@quorate/proto";
import type { Fault } from "@quorate/state-machine";
import { decodeRequest } from "../api-layer.js";
import type { LocalClient } from "./local-client.js";
import { deletion, joinQueue, waitForOwnership } from "./owner-keys.js";
import type { ConcurrencyCalls } from "./concurrency-calls.js";
import type { Routes } from "../failover/rejectable-routes.js";

const service = "/v3lockpb.Lock/";

/** Registers etcd's server-side Lock service. The holder of a lock owns a key, which is deleted when its lease ends. */
export function registerLock(services: Routes, calls: ConcurrencyCalls): void {
  services.unary(`${service}Lock`, (call, encodedRequest) => {
    const request = decodeRequest(call, LockRequest, encodedRequest);
    if (request === undefined) return;
    const owner = { name: request.name.slice(), lease: request.lease, value: new Uint8Array(0) };
    calls.respond(call, (client, signal) => lock(client, owner, signal));
  });
  services.unary(`${service}Unlock`, (call, encodedRequest) => {
    const request = decodeRequest(call, UnlockRequest, encodedRequest);
    if (request === undefined) return;
    const key = request.key.slice();
    calls.serveNonBlocking(call, async (client) => {
      const { header } = await client.txn({ success: [{ request: deletion(key) }] });
      return UnlockResponse.encode({ header });
    });
  });
}

async function lock(
  client: LocalClient,
  owner: { name: Uint8Array; lease: bigint; value: Uint8Array },
  signal: AbortSignal,
): Promise<Uint8Array | Fault> {
  const ownKey = await joinQueue(client, owner);
  const ownership = await waitForOwnership(client, ownKey, { name: owner.name, signal });
  return ownership === undefined
    ? { code: "server/session-expired" }
    : LockResponse.encode({ header: ownership.header, key: ownKey.key });
}
