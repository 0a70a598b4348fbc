import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from "@quorate/proto";
import type { ErrorDetail } from "@quorate/state-machine";
import { decodeRequest } from "../front.js";
import type { OwnClient } from "./own-client.js";
import { deletion, joinQueue, waitForTurn } from "./owner-keys.js";
import type { WaitingCalls } from "./waiting-calls.js";
import type { Routes } from "../failover/refusable-routes.js";

const service = "/v3lockpb.Lock/";

/** Registers etcd's server-side Lock service. The holder of a lock owns a key, which is deleted when its lease ends. */
export function registerLock(services: Routes, calls: WaitingCalls): void {
  services.unary(`${service}Lock`, (call, message) => {
    const request = decodeRequest(call, LockRequest, message);
    if (request === undefined) return;
    const owner = { name: request.name.slice(), lease: request.lease, value: new Uint8Array(0) };
    calls.answer(call, (client, signal) => lock(client, owner, signal));
  });
  services.unary(`${service}Unlock`, (call, message) => {
    const request = decodeRequest(call, UnlockRequest, message);
    if (request === undefined) return;
    const key = request.key.slice();
    calls.answerBrief(call, async (client) => {
      const { header } = await client.txn({ success: [{ request: deletion(key) }] });
      return UnlockResponse.encode({ header });
    });
  });
}

async function lock(
  client: OwnClient,
  owner: { name: Uint8Array; lease: bigint; value: Uint8Array },
  signal: AbortSignal,
): Promise<Uint8Array | ErrorDetail> {
  const own = await joinQueue(client, owner);
  const turn = await waitForTurn(client, own, { name: owner.name, signal });
  return turn === undefined
    ? { code: "server/session-expired" }
    : LockResponse.encode({ header: turn.header, key: own.key });
}
