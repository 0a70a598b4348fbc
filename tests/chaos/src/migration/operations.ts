// The operations of a transaction, as messages.
import { rpcs } from "@quorate/client";

export type RequestOp = ReturnType<typeof rpcs.txn.request.create>["success"][number];

export const put = (key: string, more: { prevKv?: boolean; lease?: bigint } = {}): RequestOp => ({
  request: { kind: "requestPut", value: rpcs.put.request.create({ key: Buffer.from(key), ...more }) },
});

export const read = (key: string, revision = 0n): RequestOp => ({
  request: { kind: "requestRange", value: rpcs.range.request.create({ key: Buffer.from(key), revision }) },
});

export const nested = (...success: RequestOp[]): RequestOp => ({
  request: { kind: "requestTxn", value: rpcs.txn.request.create({ success }) },
});
