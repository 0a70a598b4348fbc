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
  WatchRequest,
  WatchResponse,
} from "@quorate/proto";
import { WatchTraces } from "@quorate/proto/internal";
import type { Namespace } from "./namespace.js";

type Rewrite = (message: Uint8Array) => Uint8Array;

/** Adds the namespace prefix to the keys in a method's request, and removes it from those in its response. */
export type KeyRewriter = Readonly<{ request: Rewrite; response: Rewrite }>;

const unchanged: Rewrite = (message) => message;
/** A field's tag without its length. */
const malformed = Uint8Array.of(0x0a);

/** The methods that name keys, by path, apart from Watch. */
export function namespacedCalls(namespace: Namespace): ReadonlyMap<string, KeyRewriter> {
  const requests = new RequestRewriter(namespace);
  const responses = new ResponseRewriter(namespace);
  return new Map<string, KeyRewriter>([
    ["/etcdserverpb.KV/Range", { request: requests.range, response: responses.range }],
    ["/etcdserverpb.KV/RangeStream", { request: requests.range, response: responses.rangeChunk }],
    ["/etcdserverpb.KV/Put", { request: requests.put, response: responses.put }],
    ["/etcdserverpb.KV/DeleteRange", { request: requests.deleteRange, response: responses.deleteRange }],
    ["/etcdserverpb.KV/Txn", { request: requests.txn, response: responses.txn }],
    ["/etcdserverpb.Lease/LeaseTimeToLive", { request: unchanged, response: responses.leaseKeys }],
    ["/v3lockpb.Lock/Lock", { request: requests.lock, response: responses.lock }],
    ["/v3lockpb.Lock/Unlock", { request: requests.unlock, response: unchanged }],
    ["/v3electionpb.Election/Campaign", { request: requests.campaign, response: responses.campaign }],
    ["/v3electionpb.Election/Proclaim", { request: requests.proclaim, response: unchanged }],
    ["/v3electionpb.Election/Resign", { request: requests.resign, response: unchanged }],
    ["/v3electionpb.Election/Leader", { request: requests.leader, response: responses.leader }],
    ["/v3electionpb.Election/Observe", { request: requests.leader, response: responses.leader }],
  ]);
}

export function namespacedWatch(namespace: Namespace): KeyRewriter {
  return {
    request: rewriting(WatchRequest, ({ requestUnion }) => {
      if (requestUnion?.kind === "createRequest") namespace.addToWatch(requestUnion.value);
    }),
    response: keepingTraces(rewriting(WatchResponse, (response) => namespace.removeFromEvents(response))),
  };
}

/** etcd's `WatchResponse` lacks the field with the trace contexts, so encoding it again would lose them. */
function keepingTraces(rewrite: Rewrite): Rewrite {
  const onlyTraces = rewriting(WatchTraces, () => {});
  return (bytes) => {
    const [response, traces] = [rewrite(bytes), onlyTraces(bytes)];
    return response === malformed || traces.length === 0 ? response : Buffer.concat([response, traces]);
  };
}

/**
 * Decodes, changes and encodes a message. One that cannot be decoded is replaced by one that its receiver rejects. It
 * must not pass unchanged, because etcd may accept it, as it does more deeply nested transactions.
 */
function rewriting<T>(codec: MessageCodec<T>, change: (message: T) => void): Rewrite {
  return (bytes) => {
    try {
      const message = codec.decode(bytes);
      change(message);
      return codec.encode(message);
    } catch (error) {
      if (error instanceof ProtoError) return malformed;
      throw error;
    }
  };
}

type Ranged = { key: Uint8Array; rangeEnd: Uint8Array };

class RequestRewriter {
  readonly range = rewriting(RangeRequest, (request) => this.#span(request));
  readonly put = rewriting(PutRequest, (request) => this.#key(request));
  readonly deleteRange = rewriting(DeleteRangeRequest, (request) => this.#span(request));
  readonly txn = rewriting(TxnRequest, (request) => this.#txn(request));
  readonly lock = rewriting(LockRequest, (request) => this.#name(request));
  readonly unlock = rewriting(UnlockRequest, (request) => this.#key(request));
  readonly campaign = rewriting(CampaignRequest, (request) => this.#name(request));
  readonly leader = rewriting(LeaderRequest, (request) => this.#name(request));
  readonly proclaim = rewriting(ProclaimRequest, ({ leader }) => this.#leaderKey(leader));
  readonly resign = rewriting(ResignRequest, ({ leader }) => this.#leaderKey(leader));
  readonly #namespace: Namespace;

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  #key(request: { key: Uint8Array }): void {
    request.key = this.#namespace.toStoreKey(request.key);
  }

  #span(request: Ranged): void {
    this.#key(request);
    request.rangeEnd = this.#namespace.toStoreRangeEnd(request.rangeEnd);
  }

  /** Keys of locks and elections begin with the name, which may be empty. */
  #name(request: { name: Uint8Array }): void {
    request.name = this.#namespace.prefixed(request.name);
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

class ResponseRewriter {
  readonly range = rewriting(RangeResponse, (response) => this.#range(response));
  readonly rangeChunk = rewriting(RangeStreamResponse, ({ rangeResponse }) => {
    if (rangeResponse !== undefined) this.#range(rangeResponse);
  });
  readonly put = rewriting(PutResponse, (response) => this.#put(response));
  readonly deleteRange = rewriting(DeleteRangeResponse, (response) => this.#deleted(response));
  readonly txn = rewriting(TxnResponse, (response) => this.#txn(response));
  readonly lock = rewriting(LockResponse, (response) => this.#key(response));
  readonly leader = rewriting(LeaderResponse, ({ kv }) => {
    if (kv !== undefined) this.#key(kv);
  });
  readonly campaign = rewriting(CampaignResponse, ({ leader }) => {
    if (leader === undefined) return;
    this.#key(leader);
    leader.name = this.#namespace.toClientKey(leader.name);
  });
  /** A lease may also hold keys outside the namespace, which are left out. */
  readonly leaseKeys = rewriting(LeaseTimeToLiveResponse, (response) => {
    response.keys = response.keys
      .filter((key) => this.#namespace.has(key))
      .map((key) => this.#namespace.toClientKey(key));
  });
  readonly #namespace: Namespace;

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  #key(of: { key: Uint8Array }): void {
    of.key = this.#namespace.toClientKey(of.key);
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
