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
import type { ErrorDetail } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import { decodeRequest } from "../front.js";
import { type OwnClient, RefusedError } from "./own-client.js";
import { deletion, endOf, everyKey, findOwner, ifStill, joinQueue, waitForTurn } from "./owner-keys.js";
import type { WaitingCalls } from "./waiting-calls.js";
import type { Routes } from "../failover/refusable-routes.js";

const service = "/v3electionpb.Election/";

/**
 * Registers etcd's server-side Election service. Candidates queue as for a lock: the oldest key is the leader, and its
 * value is the leader's proclamation.
 */
export function registerElection(services: Routes, calls: WaitingCalls): void {
  services.unary(`${service}Campaign`, (call, message) => {
    const request = decodeRequest(call, CampaignRequest, new Uint8Array(message));
    if (request !== undefined) calls.answer(call, (client, signal) => campaign(client, request, signal));
  });
  services.unary(`${service}Proclaim`, (call, message) => {
    const request = decodeRequest(call, ProclaimRequest, new Uint8Array(message));
    if (request !== undefined) calls.answerBrief(call, (client) => proclaim(client, request));
  });
  services.unary(`${service}Resign`, (call, message) => {
    const request = decodeRequest(call, ResignRequest, new Uint8Array(message));
    if (request !== undefined) calls.answerBrief(call, (client) => resign(client, request));
  });
  services.unary(`${service}Leader`, (call, message) => {
    const request = decodeRequest(call, LeaderRequest, new Uint8Array(message));
    if (request === undefined) return;
    calls.answerBrief(call, async (client) => {
      const { header, kv } = await findOwner(client, request.name);
      return kv === undefined ? { code: "server/election-no-leader" } : LeaderResponse.encode({ header, kv });
    });
  });
  services.serverStream(`${service}Observe`, (call, message) => {
    const request = decodeRequest(call, LeaderRequest, new Uint8Array(message));
    if (request !== undefined) calls.stream(call, (client, signal) => observe(client, { call, ...request }, signal));
  });
}

async function campaign(
  client: OwnClient,
  { name, lease, value }: CampaignRequest,
  signal: AbortSignal,
): Promise<Uint8Array | ErrorDetail> {
  const own = await joinQueue(client, { name, lease, value });
  if (!own.isNew && Buffer.compare(own.value, value) !== 0) {
    const { isDone } = await ifStill(client, own, proposal(own, value));
    if (!isDone) return { code: "server/election-not-leader" };
  }
  // etcd does not check whether the candidate's lease has outlived the wait, and would report it as the leader.
  const turn = await waitForTurn(client, own, { name, signal });
  if (turn === undefined) return { code: "server/election-not-leader" };
  const leader = { name, key: own.key, rev: own.revision, lease: own.lease };
  return CampaignResponse.encode({ header: own.header, leader });
}

async function proclaim(client: OwnClient, { leader, value }: ProclaimRequest): Promise<Uint8Array | ErrorDetail> {
  if (leader === undefined) return { code: "server/leader-key-missing" };
  const { isDone, header } = await ifStill(client, { key: leader.key, revision: leader.rev }, proposal(leader, value));
  return isDone ? ProclaimResponse.encode({ header }) : { code: "server/election-not-leader" };
}

async function resign(client: OwnClient, { leader }: ResignRequest): Promise<Uint8Array | ErrorDetail> {
  if (leader === undefined) return { code: "server/leader-key-missing" };
  const { header } = await ifStill(client, { key: leader.key, revision: leader.rev }, deletion(leader.key));
  return ResignResponse.encode({ header });
}

/** The put that sets the leader's value and keeps its key attached to the same lease. */
function proposal({ key, lease }: Pick<LeaderKey, "key" | "lease">, value: Uint8Array): RequestOp["request"] {
  return { kind: "requestPut", value: PutRequest.create({ key, value, lease, ignoreLease: lease === 0n }) };
}

type Observed = Readonly<{ call: StreamCall; name: Uint8Array }>;

/** Streams the current leader and its value, and every change of either, until the call is cancelled. */
async function observe(client: OwnClient, { call, name }: Observed, signal: AbortSignal): Promise<void> {
  let told: KeyValue | undefined;
  try {
    while (!signal.aborted) {
      const { header, kv } = await findOwner(client, name);
      const after = header?.revision ?? 0n;
      if (kv === undefined) await untilPut(client, { name, after }, signal);
      else {
        if (kv.modRevision !== told?.modRevision || Buffer.compare(kv.key, told.key) !== 0) tell(call, header, kv);
        told = kv;
        await tellChanges(client, { call, key: kv.key, after }, signal);
      }
    }
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error; // As in etcd, a denied read just ends the stream.
  }
}

function tell(call: StreamCall, header: ResponseHeader | undefined, kv: KeyValue): boolean {
  return call.send(LeaderResponse.encode({ header, kv }));
}

/** Waits for the first candidate. */
async function untilPut(
  client: OwnClient,
  { name, after }: { name: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<void> {
  const watch = client.watch({ ...everyKey(name), startRevision: after + 1n }, ({ events }) => {
    if (events.some(({ type }) => type === EventType.PUT)) watch.close();
    return true;
  });
  await endOf(watch, signal);
}

/** Streams the new values of a leader's key until the key is deleted. */
async function tellChanges(
  client: OwnClient,
  { call, key, after }: { call: StreamCall; key: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<void> {
  const watch = client.watch({ key, startRevision: after + 1n }, ({ header, events }) => {
    let hasRoom = true;
    for (const { type, kv } of events) {
      if (type === EventType.DELETE) {
        watch.close();
        return true;
      }
      if (kv !== undefined) hasRoom = tell(call, header, kv);
    }
    return hasRoom;
  });
  call.onDrain(() => watch.resume());
  await endOf(watch, signal);
}
