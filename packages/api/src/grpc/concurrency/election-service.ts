import {
  CampaignRequest,
  CampaignResponse,
  Event_EventType as EventType,
  type KeyValue,
  type LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  PutRequest,
  type RequestOp,
  ResignRequest,
  ResignResponse,
  type ResponseHeader,
} from "@quorate/proto";
import type { Fault } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import { decodeRequest } from "../api-layer.js";
import { type LocalClient, RejectedError } from "./local-client.js";
import {
  deletion,
  waitForWatchEnd,
  prefixRange,
  findOwner,
  txnIfKeyExists,
  joinQueue,
  waitForOwnership,
} from "./owner-keys.js";
import type { ConcurrencyCalls } from "./concurrency-calls.js";
import type { Routes } from "../failover/rejectable-routes.js";

const service = "/v3electionpb.Election/";

/**
 * Registers etcd's server-side Election service. Candidates queue as for a lock: the oldest key is the leader, and its
 * value is the leader's proclamation.
 */
export function registerElection(services: Routes, calls: ConcurrencyCalls): void {
  services.unary(`${service}Campaign`, (call, encodedRequest) => {
    const request = decodeRequest(call, CampaignRequest, new Uint8Array(encodedRequest));
    if (request !== undefined) calls.respond(call, (client, signal) => campaign(client, request, signal));
  });
  services.unary(`${service}Proclaim`, (call, encodedRequest) => {
    const request = decodeRequest(call, ProclaimRequest, new Uint8Array(encodedRequest));
    if (request !== undefined) calls.serveNonBlocking(call, (client) => proclaim(client, request));
  });
  services.unary(`${service}Resign`, (call, encodedRequest) => {
    const request = decodeRequest(call, ResignRequest, new Uint8Array(encodedRequest));
    if (request !== undefined) calls.serveNonBlocking(call, (client) => resign(client, request));
  });
  services.unary(`${service}Leader`, (call, encodedRequest) => {
    const request = decodeRequest(call, LeaderRequest, new Uint8Array(encodedRequest));
    if (request === undefined) return;
    calls.serveNonBlocking(call, async (client) => {
      const { header, kv } = await findOwner(client, request.name);
      return kv === undefined ? { code: "server/election-no-leader" } : LeaderResponse.encode({ header, kv });
    });
  });
  services.serverStream(`${service}Observe`, (call, encodedRequest) => {
    const request = decodeRequest(call, LeaderRequest, new Uint8Array(encodedRequest));
    if (request !== undefined) calls.stream(call, (client, signal) => observe(client, { call, ...request }, signal));
  });
}

async function campaign(
  client: LocalClient,
  { name, lease, value }: CampaignRequest,
  signal: AbortSignal,
): Promise<Uint8Array | Fault> {
  const ownKey = await joinQueue(client, { name, lease, value });
  if (!ownKey.isNew && Buffer.compare(ownKey.value, value) !== 0) {
    const { succeeded } = await txnIfKeyExists(client, ownKey, proclaimOp(ownKey, value));
    if (!succeeded) return { code: "server/election-not-leader" };
  }
  // etcd does not check whether the candidate's lease has outlived the wait, and would report it as the leader.
  const ownership = await waitForOwnership(client, ownKey, { name, signal });
  if (ownership === undefined) return { code: "server/election-not-leader" };
  const leader = { name, key: ownKey.key, rev: ownKey.revision, lease: ownKey.lease };
  return CampaignResponse.encode({ header: ownKey.header, leader });
}

async function proclaim(client: LocalClient, { leader, value }: ProclaimRequest): Promise<Uint8Array | Fault> {
  if (leader === undefined) return { code: "server/leader-key-missing" };
  const { succeeded, header } = await txnIfKeyExists(
    client,
    { key: leader.key, revision: leader.rev },
    proclaimOp(leader, value),
  );
  return succeeded ? ProclaimResponse.encode({ header }) : { code: "server/election-not-leader" };
}

async function resign(client: LocalClient, { leader }: ResignRequest): Promise<Uint8Array | Fault> {
  if (leader === undefined) return { code: "server/leader-key-missing" };
  const { header } = await txnIfKeyExists(client, { key: leader.key, revision: leader.rev }, deletion(leader.key));
  return ResignResponse.encode({ header });
}

/** The put that sets the leader's value and keeps its key attached to the same lease. */
function proclaimOp({ key, lease }: Pick<LeaderKey, "key" | "lease">, value: Uint8Array): RequestOp["request"] {
  return { kind: "requestPut", value: PutRequest.create({ key, value, lease, ignoreLease: lease === 0n }) };
}

/** An `Observe` call, and the name of the election that it observes. */
type Observed = Readonly<{ call: StreamCall; name: Uint8Array }>;

/** Streams the current leader and its value, and every change of either, until the call is cancelled. */
async function observe(client: LocalClient, { call, name }: Observed, signal: AbortSignal): Promise<void> {
  let lastSent: Pick<KeyValue, "key" | "modRevision"> | undefined;
  /** Sends the leader if it is new. Its value is not returned, or each observer would keep a copy while it waits. */
  const readLeader = async (): Promise<{ key: Uint8Array | undefined; after: bigint }> => {
    const { header, kv } = await findOwner(client, name);
    // The watches start after the revision of this read, so that they miss no change.
    const after = header?.revision ?? 0n;
    if (kv === undefined) return { key: undefined, after };
    if (kv.modRevision !== lastSent?.modRevision || Buffer.compare(kv.key, lastSent.key) !== 0)
      sendLeader(call, header, kv);
    lastSent = { key: kv.key.slice(), modRevision: kv.modRevision };
    return { key: lastSent.key, after };
  };
  try {
    while (!signal.aborted) {
      const { key, after } = await readLeader();
      if (key === undefined) await untilPut(client, { name, after }, signal);
      else await streamLeaderChanges(client, { call, key, after }, signal);
    }
  } catch (error) {
    if (!(error instanceof RejectedError)) throw error; // As in etcd, a denied read just ends the stream.
  }
}

function sendLeader(call: StreamCall, header: ResponseHeader | undefined, kv: KeyValue): boolean {
  return call.send(LeaderResponse.encode({ header, kv }));
}

/** Waits for the first candidate. */
async function untilPut(
  client: LocalClient,
  { name, after }: { name: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<void> {
  const watch = client.watch({ ...prefixRange(name), startRevision: after + 1n }, ({ events }) => {
    if (events.some(({ type }) => type === EventType.PUT)) watch.close();
    return true;
  });
  await waitForWatchEnd(watch, signal);
}

/** Streams the new values of a leader's key until the key is deleted. */
async function streamLeaderChanges(
  client: LocalClient,
  { call, key, after }: { call: StreamCall; key: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<void> {
  const watch = client.watch({ key, startRevision: after + 1n }, ({ header, events }) => {
    let isWritable = true;
    for (const { type, kv } of events) {
      if (type === EventType.DELETE) {
        watch.close();
        return true;
      }
      if (kv !== undefined) isWritable = sendLeader(call, header, kv);
    }
    return isWritable;
  });
  call.onDrain(() => watch.resume());
  await waitForWatchEnd(watch, signal);
}
