import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AuthStore, SimpleTokens } from "@quorate/auth";
import {
  awaitSteps,
  type ClusterId,
  type LogIndex,
  type MemberId,
  RealClock,
  runSteps,
  type Term,
} from "@quorate/common";
import { Lessor } from "@quorate/lease";
import { openMemberStore } from "@quorate/mvcc/internal";
import type { DeleteRangeRequest, PutRequest, TxnRequest } from "@quorate/proto";
import {
  applyRequest,
  checkDeleteRange,
  checkPut,
  checkTxn,
  EntryField,
  encodeEntry,
  type Fault,
  loadState,
  type MemberState,
  publicError,
  type DeferredResponse,
  ResponseWriter,
  viewEntry,
} from "../src/index.js";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type MethodResponse, codecsOf, decodeResponse, encodeRequest } from "../model/method-codec.js";
import type { PlainMessage } from "../model/plain.js";
import { Model } from "../model/model.js";
import { historiesWithBulk, type Operation, type RelativeRevision } from "../model/operations.js";

const runs = Number(process.env.RUNS ?? 100);
const [cluster, member, term] = [7n as ClusterId, 9n as MemberId, 2 as Term];
const clock = new RealClock();

/** The entry of each method, and the check that a request has passed before it is proposed. */
const methods = {
  "KV/Put": { field: EntryField.put, check: (request: unknown) => checkPut(request as PutRequest) },
  "KV/DeleteRange": {
    field: EntryField.deleteRange,
    check: (request: unknown) => checkDeleteRange(request as DeleteRangeRequest),
  },
  "KV/Txn": { field: EntryField.txn, check: (request: unknown) => checkTxn(request as TxnRequest, 128) },
  "KV/Compact": { field: EntryField.compaction, check: () => undefined },
  "Lease/LeaseGrant": { field: EntryField.leaseGrant, check: () => undefined },
  "Lease/LeaseRevoke": { field: EntryField.leaseRevoke, check: () => undefined },
};
type Method = keyof typeof methods;

/** The state machine on a database of its own. */
class Machine {
  state: MemberState;
  readonly #options;

  constructor(path: string, transactionBytes: number | undefined) {
    this.#options = {
      path,
      storeThread: false,
      compactionSleepMs: 0,
      cacheBytes: 4_000_000,
      ...(transactionBytes && { transactionBytes }),
    };
    this.state = this.#open();
  }

  async reopen(): Promise<void> {
    await this.state.mvcc.close();
    this.state = this.#open();
  }

  async apply(method: Method, request: PlainMessage, isAwaited: boolean): Promise<MethodResponse | undefined> {
    const { field, check } = methods[method];
    const body = encodeRequest(method, request);
    const invalid = check(codecsOf(method).request.decode(body));
    if (invalid !== undefined) return errorOf(invalid);
    const { mvcc } = this.state;
    const index = (mvcc.applied.index + 1) as LogIndex;
    const entry = encodeEntry(field, body, { proposer: 1, serial: index });
    const context = { index, term, nowMs: 0, isAwaited, identity: undefined, isReplay: false };
    const result = applyRequest(this.state, entry, viewEntry(entry), context);
    const outcome = "kind" in result ? result : await awaitSteps(result);
    if (outcome.kind === "refused") {
      mvcc.markApplied({ index, term });
      return errorOf(outcome.fault);
    }
    const response = outcome.response instanceof Uint8Array ? outcome.response : bytesOf(outcome.response);
    await mvcc.whenCompacted();
    return isAwaited ? { ok: decodeResponse(method, response) } : undefined;
  }

  #open(): MemberState {
    const mvcc = openMemberStore(this.#options, { clock, fatal: (error) => expect.unreachable(error.message) });
    const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock }) });
    return loadState({ cluster, member, mvcc, lessor: new Lessor({ minTtlSeconds: 2 }), auth });
  }
}

function errorOf(fault: Fault): MethodResponse {
  const { status, message } = publicError(fault);
  return { error: { code: status, message } };
}

function bytesOf(body: DeferredResponse): Uint8Array {
  const write = (): Buffer => {
    const out = new ResponseWriter();
    expect(runSteps(body.write(out))).toBeUndefined();
    out.endStep();
    return Buffer.concat(out.take());
  };
  const bytes = write();
  // A member writes a large response twice: once to measure it, and once to send it.
  expect(write().equals(bytes)).toBe(true);
  body.snapshot.close();
  return bytes;
}

const readAll: Operation = {
  kind: "range",
  request: { key: "\0", rangeEnd: "\0" },
  revision: undefined,
  isStream: false,
};

/** Runs an operation on the model. Ranges become transactions; time, watches and crashes belong to a member. */
function* requestsOf(model: Model, operation: Operation): Generator<[Method, PlainMessage, MethodResponse]> {
  const revisionOf = ({ from, by }: RelativeRevision) =>
    BigInt({ now: model.store.revision, compacted: model.store.compacted, zero: 0 }[from]) + BigInt(by);
  switch (operation.kind) {
    case "put":
    case "crash-in-flight":
      return yield ["KV/Put", operation.request, model.put(operation.request)];
    case "delete":
      return yield ["KV/DeleteRange", operation.request, model.deleteRange(operation.request)];
    case "txn":
      return yield ["KV/Txn", operation.request, model.txn(operation.request)];
    case "range": {
      const value = { ...operation.request, revision: operation.revision ? revisionOf(operation.revision) : 0n };
      const request = { success: [{ request: { kind: "requestRange", value } }] } as const;
      return yield ["KV/Txn", request, model.txn(request)];
    }
    case "compact": {
      const request = { revision: revisionOf(operation.revision) };
      return yield ["KV/Compact", request, model.compact(request)];
    }
    case "grant": {
      const request = { ID: operation.ID === 0n ? 99n : operation.ID, TTL: operation.TTL };
      return yield ["Lease/LeaseGrant", request, model.leaseGrant(request, request.ID)];
    }
    case "revoke":
      return yield ["Lease/LeaseRevoke", { ID: operation.ID }, model.leaseRevoke(operation)];
    case "burst":
      for (const write of operation.writes) yield* requestsOf(model, write);
      if (operation.writes.length > 4) yield* requestsOf(model, readAll);
  }
}

/** What a response, or any part of it, shows that its request has reached. */
function* pathsOf(part: unknown): Generator<string> {
  if (typeof part !== "object" || part === null) return;
  const { value, lease, count, deleted, kind, succeeded } = part as Record<string, unknown>;
  if (typeof value === "string" && value.length > 16_384) yield "large record";
  if (typeof value === "string" && value.length >= 2048 && lease !== 0n) yield "leased value of 2 KiB";
  if (Number(count ?? deleted) > 512) yield "more than 512 keys";
  if (kind === "responseTxn") yield "nested transaction";
  if (succeeded === false) yield "failure branch";
  for (const inner of Object.values(part)) yield* pathsOf(inner);
}

it("the state machine answers as the model does, and a replica with other limits stays equal", async () => {
  let [applied, histories] = [0, 0];
  const reached = new Set<string>();
  const property = fc.property(historiesWithBulk, async (history) => {
    histories++;
    const directory = mkdtempSync(join(tmpdir(), "quorate-model-"));
    const proposer = new Machine(join(directory, "a"), undefined);
    const replica = new Machine(join(directory, "b"), 200);
    const model = new Model({ clusterId: cluster, memberId: member });
    model.lead(term, 0);
    try {
      for (const operation of [...history, { kind: "restart" } as Operation, readAll]) {
        if (operation.kind === "restart") await proposer.reopen();
        if (operation.kind === "wait") {
          await proposer.state.mvcc.flush();
          proposer.state.mvcc.evictCaches();
        }
        for (const [method, request, expected] of requestsOf(model, operation)) {
          expect(await proposer.apply(method, request, true)).toEqual(expected);
          expect(await replica.apply(method, request, false)).toEqual("error" in expected ? expected : undefined);
          applied++;
          for (const path of pathsOf(expected)) reached.add(path);
        }
      }
      expect(await replica.state.mvcc.hash()).toBe(await proposer.state.mvcc.hash());
    } finally {
      await Promise.all([proposer.state.mvcc.close(), replica.state.mvcc.close()]);
      rmSync(directory, { recursive: true });
    }
  });
  await fc.assert(property, { numRuns: runs, endOnFailure: true, plugins: [fc.unbiased()] });
  expect(applied).toBeGreaterThan(histories * 15);
  const wanted = [
    "large record",
    "leased value of 2 KiB",
    "more than 512 keys",
    "nested transaction",
    "failure branch",
  ];
  expect(wanted.filter((path) => !reached.has(path))).toEqual([]);
});
