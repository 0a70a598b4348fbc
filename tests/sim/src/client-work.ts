import type { MemberId } from "@quorate/common";
import {
  CompactionRequest,
  CompactionResponse,
  DefragmentRequest,
  DeleteRangeRequest,
  DeleteRangeResponse,
  HashKVRequest,
  HashKVResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  MoveLeaderRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  type ResponseHeader,
  TxnResponse,
} from "@quorate/proto";
import type { Guard, KeyRequest, KeyResult, KeyState } from "@quorate/testkit/internal";
import type { LeaseBook } from "./lease-book.js";
import { LeaseWork } from "./lease-work.js";
import { MemberWork } from "./member-work.js";
import type { OperationLog } from "./operation-log.js";
import type { ClientAction } from "./plan.js";
import { SimFailure } from "./sim-failure.js";
import type { CallEnd, SimWorld } from "./sim-world.js";
import { encodePut, encodeTxn, keyStateOf, resultOf, spanOf } from "./wire.js";

/** Statuses that say that nothing has happened and nothing will: InvalidArgument, NotFound, ResourceExhausted, FailedPrecondition, OutOfRange, Unimplemented. */
const definite = new Set([3, 5, 8, 9, 11, 12]);

/** True when a call has ended in a way that promises that it has no effect. */
export function isRefused(end: CallEnd): boolean {
  return "status" in end ? definite.has(end.status.code) : "silence" in end && end.silence === "unsent";
}

type Response = Readonly<{ revision: number; result: KeyResult }>;

export const keyName = (number: number): string => `k${String(number).padStart(2, "0")}`;
/** IDs of two to nine varint bytes. They are distinct for numbers below 16,000. */
export const leaseId = (number: number): bigint => 128n ** BigInt(1 + (number % 8)) + BigInt(number);
const revisionOf = (header: ResponseHeader | undefined): number => Number(header?.revision ?? 0n);

/** What clients do, and how they write it down. */
export class ClientWork {
  readonly #world: SimWorld;
  readonly #log: OperationLog;
  readonly #book: LeaseBook;
  readonly leases: LeaseWork;
  /** What clients saw last of a key. */
  readonly #seen = new Map<string, KeyState>();
  #compacted = 0;
  /** The highest revision at which a member may have compacted. */
  compactionAsked = 0;
  readonly #members: MemberWork;
  counts = { asked: 0, done: 0 };

  constructor(world: SimWorld, log: OperationLog, leases: LeaseBook) {
    this.#members = new MemberWork(world);
    this.#world = world;
    this.#log = log;
    this.#book = leases;
    this.leases = new LeaseWork(world, leases);
  }

  run(at: MemberId, action: ClientAction): void {
    this.counts.asked += 1;
    const countDone = (): void => {
      this.counts.done += 1;
    };
    switch (action.kind) {
      case "put":
        return this.#put(at, action);
      case "delete":
        return this.#delete(at, action);
      case "range":
        return this.#range(at, action);
      case "swap":
        return this.#swap(at, action);
      case "grant":
        return this.leases.grant(at, leaseId(action.lease), action.ttlSeconds, countDone);
      case "keep-alive":
        return this.leases.keepAlive(at, leaseId(action.lease), countDone);
      case "revoke-and-renew":
        return this.leases.revokeAndRenew(at);
      case "revoke":
        return this.#revoke(at, leaseId(action.lease));
      case "compact":
        return this.#compact(at, action.revisionsBack);
      case "hash":
        return this.#hash(at);
      case "defragment":
        return this.#world.unary(at, "/etcdserverpb.Maintenance/Defragment", DefragmentRequest.encode({}), () => {});
      case "move-leader": {
        const leader = this.#world.leader();
        const message = MoveLeaderRequest.encode({ targetID: this.#world.pick(action.to) });
        if (leader !== undefined) this.#world.unary(leader, "/etcdserverpb.Maintenance/MoveLeader", message, () => {});
        return;
      }
      case "add-member":
        return this.#members.add(at, action.isLearner);
      case "promote":
        return this.#members.promote(at);
      case "remove-member":
        return this.#members.remove(at, action.member);
    }
  }

  /** A put whose success is waited for. @returns the value, which no other put has. */
  putAt(at: MemberId, key: string, done: (isDone: boolean) => void): string {
    const id = this.#log.nextId();
    const request = { kind: "put", key, value: `v${id}`, lease: 0n } as const;
    this.#ask(at, { id, path: "/etcdserverpb.KV/Put", message: encodePut(request), request, read: putResponse, done });
    return request.value;
  }

  /** Creates a key with a lease, unless it exists. @param created runs only when it has been created. */
  createAt(at: MemberId, key: string, lease: bigint, created: () => void): void {
    const id = this.#log.nextId();
    const request = {
      kind: "txn",
      guards: [{ key, relation: "equal", target: { kind: "mod", number: 0 } }],
      success: [{ kind: "put", key, value: `v${id}`, lease }],
      failure: [],
    } as const;
    const read = (message: Uint8Array): Response => {
      const { header, succeeded, responses } = TxnResponse.decode(message);
      if (succeeded) created();
      return { revision: revisionOf(header), result: { kind: "txn", succeeded, results: responses.map(resultOf) } };
    };
    this.#ask(at, { id, path: "/etcdserverpb.KV/Txn", message: encodeTxn(request), request, read });
  }

  /** A linearizable read. @param served runs only when it succeeds. */
  readAt(at: MemberId, key: string, served: () => void): void {
    const request = { kind: "range", key } as const;
    const read = (message: Uint8Array): Response => {
      const { header, kvs } = RangeResponse.decode(message);
      served();
      return { revision: revisionOf(header), result: { kind: "range", keys: kvs.map(keyStateOf) } };
    };
    const message = RangeRequest.encode(spanOf(request));
    this.#ask(at, { id: this.#log.nextId(), path: "/etcdserverpb.KV/Range", message, request, read });
  }

  #put(at: MemberId, action: Extract<ClientAction, { kind: "put" }>): void {
    const id = this.#log.nextId();
    const lease = action.lease === undefined ? 0n : leaseId(action.lease);
    const request = {
      kind: "put",
      key: keyName(action.key),
      value: `v${id}`.padEnd(action.bytes, "."),
      lease,
    } as const;
    this.#ask(at, { id, path: "/etcdserverpb.KV/Put", message: encodePut(request), request, read: putResponse });
  }

  #delete(at: MemberId, { key, keys }: { key: number; keys: number }): void {
    const id = this.#log.nextId();
    const request = { kind: "delete", ...spanFrom(key, keys) } as const;
    const read = (message: Uint8Array): Response => {
      const { header, deleted } = DeleteRangeResponse.decode(message);
      return { revision: revisionOf(header), result: { kind: "delete", deleted: Number(deleted) } };
    };
    const message = DeleteRangeRequest.encode(spanOf(request));
    this.#ask(at, { id, path: "/etcdserverpb.KV/DeleteRange", message, request, read });
  }

  #range(at: MemberId, action: Extract<ClientAction, { kind: "range" }>): void {
    const id = this.#log.nextId();
    const { isSerializable, revisionsBack } = action;
    const request = { kind: "range", ...spanFrom(action.key, action.keys) } as const;
    const asked =
      revisionsBack === 0 ? 0 : Math.max(this.#world.truth.base, this.#world.truth.revision - revisionsBack);
    const compacted = this.#compacted;
    const read = (message: Uint8Array): Response => {
      const { header, kvs } = RangeResponse.decode(message);
      const keys = kvs.map(keyStateOf);
      // A member that lags may still have what is compacted elsewhere; only who asks the leader has to be told.
      if (asked > 0 && asked < compacted && !isSerializable) {
        throw new SimFailure("compaction holds", `revision ${asked} was read after a compaction at ${compacted}`);
      }
      if (asked === 0 && !isSerializable) for (const key of keys) this.#seen.set(key.key, key);
      return { revision: revisionOf(header), result: { kind: "range", keys } };
    };
    const message = RangeRequest.encode({
      ...spanOf(request),
      revision: BigInt(asked),
      serializable: isSerializable,
    });
    const options = { isSerializable, ...(asked === 0 ? {} : { revisionAsked: asked }) };
    this.#ask(at, { id, path: "/etcdserverpb.KV/Range", message, request, read, options });
  }

  #swap(at: MemberId, action: Extract<ClientAction, { kind: "swap" }>): void {
    const id = this.#log.nextId();
    const key = keyName(action.key);
    const value = `v${id}`.padEnd(action.bytes, ".");
    const range = { kind: "range", key } as const;
    const other = keyName(action.other);
    const second = other === key ? [] : [{ kind: "put", key: other, value, lease: 0n } as const];
    const request = {
      kind: "txn",
      guards: [this.#guardOf(key, action.guard)],
      success: [{ kind: "put", key, value, lease: 0n }, ...second],
      failure: [range],
    } as const;
    const read = (message: Uint8Array): Response => {
      const { header, succeeded, responses } = TxnResponse.decode(message);
      const results = responses.map(resultOf);
      for (const result of results)
        if (result.kind === "range") for (const found of result.keys) this.#seen.set(key, found);
      return { revision: revisionOf(header), result: { kind: "txn", succeeded, results } };
    };
    this.#ask(at, { id, path: "/etcdserverpb.KV/Txn", message: encodeTxn(request), request, read });
  }

  #guardOf(key: string, target: "mod" | "version" | "value"): Guard {
    const seen = this.#seen.get(key);
    if (target === "value" && seen !== undefined) {
      return { key, relation: "equal", target: { kind: "value", value: seen.value } };
    }
    if (target === "version")
      return { key, relation: "less", target: { kind: "version", number: (seen?.version ?? 0) + 2 } };
    return { key, relation: "equal", target: { kind: "mod", number: seen?.modRevision ?? 0 } };
  }

  #revoke(at: MemberId, lease: bigint): void {
    const id = this.#log.nextId();
    const read = (message: Uint8Array): Response => {
      const { header } = LeaseRevokeResponse.decode(message);
      this.#book.revoked(lease, this.#world.nowMs());
      return { revision: revisionOf(header), result: { kind: "revoke" } };
    };
    const message = LeaseRevokeRequest.encode({ ID: lease });
    this.#ask(at, { id, path: "/etcdserverpb.Lease/LeaseRevoke", message, request: { kind: "revoke", lease }, read });
  }

  #compact(at: MemberId, revisionsBack: number): void {
    const revision = Math.max(this.#world.truth.base, this.#world.truth.revision - revisionsBack);
    this.compactionAsked = Math.max(this.compactionAsked, revision);
    const message = CompactionRequest.encode({ revision: BigInt(revision), physical: revisionsBack % 2 === 0 });
    this.#world.unary(at, "/etcdserverpb.KV/Compact", message, (end) => {
      if (!("message" in end)) return;
      this.counts.done += 1;
      this.#log.saw(revisionOf(CompactionResponse.decode(end.message).header));
      this.#compacted = Math.max(this.#compacted, revision);
    });
  }

  #hash(at: MemberId): void {
    this.#world.unary(at, "/etcdserverpb.Maintenance/HashKV", HashKVRequest.encode({ revision: 0n }), (end) => {
      if (!("message" in end)) return;
      this.counts.done += 1;
      const { hash, compactRevision, hashRevision } = HashKVResponse.decode(end.message);
      this.#world.truth.hashed(at, `history to ${hashRevision}, compacted at ${compactRevision}`, hash);
    });
  }

  #ask(
    at: MemberId,
    call: {
      id: number;
      path: string;
      message: Uint8Array;
      request: KeyRequest;
      read: (message: Uint8Array) => Response;
      options?: { isSerializable?: boolean; revisionAsked?: number };
      done?: (isDone: boolean) => void;
    },
  ): void {
    const { id, path, message, request, read, options, done } = call;
    this.#world.note(`${id} at ${at}: ${show(request)}`);
    this.#log.begin(id, request, options);
    this.#world.unary(at, path, message, (end) => {
      this.#finish(id, end, read);
      done?.("message" in end);
    });
  }

  #finish(id: number, end: CallEnd, read: (message: Uint8Array) => Response): void {
    if ("message" in end) {
      this.counts.done += 1;
      const response = read(end.message);
      this.#world.note(`${id} done at ${response.revision}: ${show(response.result)}`);
      return this.#log.end(id, { kind: "done", ...response });
    }
    const kind = isRefused(end) ? "refused" : "unknown";
    this.#world.note(`${id} ${kind}: ${"status" in end ? end.status.message : end.silence}`);
    this.#log.end(id, { kind });
  }
}

const putResponse = (message: Uint8Array): Response => {
  return { revision: revisionOf(PutResponse.decode(message).header), result: { kind: "put" } };
};

function spanFrom(key: number, keys: number): { key: string; end?: string } {
  return keys === 1 ? { key: keyName(key) } : { key: keyName(key), end: keyName(key + keys) };
}

function show(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) => (typeof inner === "bigint" ? inner.toString() : inner));
}
