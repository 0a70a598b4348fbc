import {
  CampaignRequest,
  CampaignResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  type KeyValue,
  type LeaderKey,
  LeaderRequest,
  LeaderResponse,
  LeaseTimeToLiveResponse,
  LockRequest,
  LockResponse,
  type MessageCodec,
  ProclaimRequest,
  ProtoError,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  type RequestOp,
  ResignRequest,
  type ResponseOp,
  TxnRequest,
  TxnResponse,
  UnlockRequest,
} from "@quorate/proto";
import type { Namespace } from "./namespace.js";

type Change = (message: Uint8Array) => Uint8Array;

/** Adds the namespace prefix to the keys in a method's request, and removes it from those in its response. */
export type KeyChange = Readonly<{ request: Change; answer: Change }>;

const same: Change = (message) => message;

/** The methods that name keys, by path. Watches are rewritten by `WatchService`. */
export function namespacedCalls(space: Namespace): ReadonlyMap<string, KeyChange> {
  const inward = new Inward(space);
  const outward = new Outward(space);
  return new Map<string, KeyChange>([
    ["/etcdserverpb.KV/Range", { request: inward.range, answer: outward.range }],
    ["/etcdserverpb.KV/RangeStream", { request: inward.range, answer: outward.rangePart }],
    ["/etcdserverpb.KV/Put", { request: inward.put, answer: outward.put }],
    ["/etcdserverpb.KV/DeleteRange", { request: inward.deleteRange, answer: outward.deleteRange }],
    ["/etcdserverpb.KV/Txn", { request: inward.txn, answer: outward.txn }],
    ["/etcdserverpb.Lease/LeaseTimeToLive", { request: same, answer: outward.leaseKeys }],
    ["/v3lockpb.Lock/Lock", { request: inward.lock, answer: outward.lock }],
    ["/v3lockpb.Lock/Unlock", { request: inward.unlock, answer: same }],
    ["/v3electionpb.Election/Campaign", { request: inward.campaign, answer: outward.campaign }],
    ["/v3electionpb.Election/Proclaim", { request: inward.proclaim, answer: same }],
    ["/v3electionpb.Election/Resign", { request: inward.resign, answer: same }],
    ["/v3electionpb.Election/Leader", { request: inward.leader, answer: outward.leader }],
    ["/v3electionpb.Election/Observe", { request: inward.leader, answer: outward.leader }],
  ]);
}

/** Decodes, changes and encodes a message. A malformed one passes unchanged, so that the member reports the error. */
function changed<T>(codec: MessageCodec<T>, change: (message: T) => void): Change {
  return (bytes) => {
    try {
      const message = codec.decode(bytes);
      change(message);
      return codec.encode(message);
    } catch (error) {
      if (error instanceof ProtoError) return bytes;
      throw error;
    }
  };
}

type Ranged = { key: Uint8Array; rangeEnd: Uint8Array };

class Inward {
  readonly range = changed(RangeRequest, (request) => this.#span(request));
  readonly put = changed(PutRequest, (request) => this.#key(request));
  readonly deleteRange = changed(DeleteRangeRequest, (request) => this.#span(request));
  readonly txn = changed(TxnRequest, (request) => this.#txn(request));
  readonly lock = changed(LockRequest, (request) => this.#name(request));
  readonly unlock = changed(UnlockRequest, (request) => this.#key(request));
  readonly campaign = changed(CampaignRequest, (request) => this.#name(request));
  readonly leader = changed(LeaderRequest, (request) => this.#name(request));
  readonly proclaim = changed(ProclaimRequest, ({ leader }) => this.#leaderKey(leader));
  readonly resign = changed(ResignRequest, ({ leader }) => this.#leaderKey(leader));
  readonly #space: Namespace;

  constructor(space: Namespace) {
    this.#space = space;
  }

  #key(request: { key: Uint8Array }): void {
    request.key = this.#space.inside(request.key);
  }

  #span(request: Ranged): void {
    this.#key(request);
    request.rangeEnd = this.#space.endInside(request.rangeEnd);
  }

  /** Keys of locks and elections begin with the name, which may be empty. */
  #name(request: { name: Uint8Array }): void {
    request.name = this.#space.prefixed(request.name);
  }

  #leaderKey(leader: LeaderKey | undefined): void {
    if (leader === undefined) return;
    this.#name(leader);
    this.#key(leader);
  }

  #txn({ compare, success, failure }: TxnRequest): void {
    for (const one of compare) this.#span(one);
    for (const one of [...success, ...failure]) this.#operation(one);
  }

  #operation({ request }: RequestOp): void {
    switch (request?.kind) {
      case "requestPut":
        return this.#key(request.value);
      case "requestTxn":
        return this.#txn(request.value);
      case "requestRange":
      case "requestDeleteRange":
        return this.#span(request.value);
    }
  }
}

class Outward {
  readonly range = changed(RangeResponse, (answer) => this.#range(answer));
  readonly rangePart = changed(RangeStreamResponse, ({ rangeResponse }) => {
    if (rangeResponse !== undefined) this.#range(rangeResponse);
  });
  readonly put = changed(PutResponse, (answer) => this.#put(answer));
  readonly deleteRange = changed(DeleteRangeResponse, (answer) => this.#deleted(answer));
  readonly txn = changed(TxnResponse, (answer) => this.#txn(answer));
  readonly lock = changed(LockResponse, (answer) => this.#key(answer));
  readonly leader = changed(LeaderResponse, ({ kv }) => {
    if (kv !== undefined) this.#key(kv);
  });
  readonly campaign = changed(CampaignResponse, ({ leader }) => {
    if (leader === undefined) return;
    this.#key(leader);
    leader.name = this.#space.outside(leader.name);
  });
  /** A lease may also hold keys outside the namespace, which are left out. */
  readonly leaseKeys = changed(LeaseTimeToLiveResponse, (answer) => {
    answer.keys = answer.keys.filter((key) => this.#space.has(key)).map((key) => this.#space.outside(key));
  });
  readonly #space: Namespace;

  constructor(space: Namespace) {
    this.#space = space;
  }

  #key(of: { key: Uint8Array }): void {
    of.key = this.#space.outside(of.key);
  }

  #keys(all: readonly KeyValue[]): void {
    for (const one of all) this.#key(one);
  }

  #range({ kvs }: RangeResponse): void {
    this.#keys(kvs);
  }

  #put({ prevKv }: PutResponse): void {
    if (prevKv !== undefined) this.#key(prevKv);
  }

  #deleted({ prevKvs }: DeleteRangeResponse): void {
    this.#keys(prevKvs);
  }

  #txn({ responses }: TxnResponse): void {
    for (const one of responses) this.#operation(one);
  }

  #operation({ response }: ResponseOp): void {
    switch (response?.kind) {
      case "responseRange":
        return this.#range(response.value);
      case "responsePut":
        return this.#put(response.value);
      case "responseDeleteRange":
        return this.#deleted(response.value);
      case "responseTxn":
        return this.#txn(response.value);
    }
  }
}
