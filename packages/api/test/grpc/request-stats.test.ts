import type { LogFields } from "@quorate/common";
import type { ToCore } from "@quorate/core/contract";
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  type MessageCodec,
  PutRequest,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import { encodeEntry, EntryField, rangeQueryFromWire } from "@quorate/state-machine";
import { describe, expect, it } from "vitest";
import { logRequestStats, recordResponseChunk } from "../../src/grpc/request-stats.js";
import { FakeUnary } from "../support/fake-call.js";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const caller = { token: undefined, certificateName: undefined };
const put = PutRequest.create({ key: bytes("k"), value: bytes("secret") });
const range = RangeRequest.create({ key: bytes("a") });

function propose<Message>(field: number, codec: MessageCodec<Message>, message: Message): ToCore {
  const entry = encodeEntry(field, codec.encode(message), { proposer: 1, serial: 2 });
  return { kind: "propose", serial: 2, caller, entry, trace: undefined };
}

function statsOf(method: string, context: ToCore | undefined, response?: readonly Uint8Array[]): LogFields {
  const lines: LogFields[] = [];
  const call = new FakeUnary(`/etcdserverpb.${method}`);
  call.context = context;
  const logger = { write: (_level: string, _message: string, fields: () => LogFields) => lines.push(fields()) };
  logRequestStats({ call, response, tookMs: 1500, endedWallMs: 1500 }, { logger, level: "warn" });
  const [fields = {}] = lines;
  expect(fields).toMatchObject({
    "time spent": "1.5s",
    remote: "127.0.0.1:40000",
    "response type": `/etcdserverpb.${method}`,
  });
  return {
    request: [fields["request count"], fields["request size"]],
    response: [fields["response count"], fields["response size"]],
    content: fields["request content"],
  };
}

describe("logRequestStats", () => {
  it("logs a put without its value", () => {
    expect(statsOf("KV/Put", propose(EntryField.put, PutRequest, put), [new Uint8Array(26)])).toEqual({
      request: [1, 11],
      response: [0, 26],
      content: 'key:"k" value_size:6',
    });
  });

  it("counts the keys of a range whose last chunk has been freed", () => {
    const call = new FakeUnary("/etcdserverpb.KV/Range");
    const query = rangeQueryFromWire(range);
    call.context = { kind: "range", serial: 1, caller, query, serializable: true, trace: undefined };
    const chunk = Uint8Array.from([...new Uint8Array(1000), ...RangeResponse.encode({ count: 3000n })]);
    recordResponseChunk(call, [chunk], 0);
    chunk.buffer.transfer(0);
    const lines: LogFields[] = [];
    const logger = { write: (_level: string, _message: string, fields: () => LogFields) => lines.push(fields()) };
    logRequestStats({ call, response: undefined, tookMs: 1500, endedWallMs: 1500 }, { logger, level: "warn" });
    expect(lines).toMatchObject([{ "response count": 3000, "response size": 1003 }]);
  });

  it("logs a range's request and its count of keys", () => {
    const request = RangeRequest.create({
      key: bytes("a"),
      rangeEnd: bytes("z"),
      limit: 2n,
      sortOrder: 2,
      sortTarget: 3,
    });
    const query = rangeQueryFromWire(request);
    const question: ToCore = { kind: "range", serial: 1, caller, query, serializable: true, trace: undefined };
    const end = RangeResponse.encode(RangeResponse.create({ count: 70n }));
    expect(statsOf("KV/Range", question, [new Uint8Array(1000), end])).toEqual({
      request: [0, 14],
      response: [70, 1002],
      content: 'key:"a" range_end:"z" limit:2 sort_order:DESCEND sort_target:MOD serializable:true',
    });
  });

  it("logs how many keys a deletion removed", () => {
    const request = propose(EntryField.deleteRange, DeleteRangeRequest, DeleteRangeRequest.create({ key: bytes("a") }));
    const response = DeleteRangeResponse.encode(DeleteRangeResponse.create({ deleted: 3n }));
    expect(statsOf("KV/DeleteRange", request, [response])).toMatchObject({ request: [0, 3], response: [3, 2] });
  });

  it("logs the executed branch of a transaction, including nested ones", () => {
    const inner = TxnRequest.create({ success: [{ request: { kind: "requestPut", value: put } }] });
    const request = TxnRequest.create({
      compare: [
        {
          result: 1,
          target: 3,
          key: bytes("c"),
          targetUnion: { kind: "value", value: bytes("x") },
          rangeEnd: bytes(""),
        },
      ],
      success: [{ request: { kind: "requestRange", value: range } }],
      failure: [{ request: { kind: "requestTxn", value: inner } }, { request: { kind: "requestRange", value: range } }],
    });
    const response = TxnResponse.encode(TxnResponse.create({}));
    const content =
      'compare:<result:GREATER target:VALUE key:"c" value_size:1> success:<request_range:{key:"a"}>' +
      ' failure:<request_txn:<compare:<> success:<request_put:<key:"k" value_size:6>> failure:<>> request_range:{key:"a"}>';
    expect(statsOf("KV/Txn", propose(EntryField.txn, TxnRequest, request), [response])).toMatchObject({
      request: [2, 22],
      content,
    });
    const read: ToCore = {
      kind: "read-txn",
      serial: 1,
      caller,
      request: TxnRequest.encode(request),
      serializable: false,
      newestRevision: undefined,
      trace: undefined,
    };
    expect(statsOf("KV/Txn", read, [response])).toMatchObject({ content });
  });

  it("describes only the beginning of long keys and long transactions", () => {
    const value = PutRequest.create({ key: new Uint8Array(10_000).fill(0xff) });
    const success = Array.from({ length: 100 }, () => ({ request: { kind: "requestPut" as const, value } }));
    const { content } = statsOf("KV/Txn", propose(EntryField.txn, TxnRequest, TxnRequest.create({ success })));
    expect(content).toMatch(/\.\.\.\(10000 bytes\)> \(68 more\)> failure:<>$/);
    expect(String(content).length).toBeLessThan(40_000);
  });

  it("logs no sizes for other methods, or for calls that failed before reaching the core", () => {
    const nothing = { request: [-1, -1], response: [-1, -1], content: "" };
    expect(statsOf("Lease/LeaseGrant", propose(EntryField.leaseGrant, PutRequest, put), [new Uint8Array(9)])).toEqual(
      nothing,
    );
    expect(statsOf("KV/Put", undefined)).toEqual(nothing);
  });

  it("logs a failed write", () => {
    expect(statsOf("KV/Put", propose(EntryField.put, PutRequest, put))).toMatchObject({
      request: [1, 11],
      response: [0, 0],
    });
  });
});
