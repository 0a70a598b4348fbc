import { awaitSteps, type LeaseId } from "@quorate/common";
import { expect } from "vitest";
import type { Change, KeyPut, Mvcc, Write, WriteTransaction } from "../../src/index.js";
import { changeLine, leaseOf, modelChange, modelLine, queryOf, rangeOf, recordLine } from "../support/compare.js";
import { bytes, nextEntry, text } from "../support/open.js";
import type { HistoryData } from "./history-data.js";
import type { Model, ModelQuery, ModelTransaction } from "./model.js";
import type { Put, QueryChoice, Step, WriteChoice } from "./operations.js";
import { expectResult } from "./read-checks.js";

/** What both kinds of write work on. */
export type WriteContext = Readonly<{
  store: Mvcc;
  model: Model;
  data: HistoryData;
  query(choice: QueryChoice): ModelQuery;
}>;

type ModelPut = Readonly<{ key: string; value: string | undefined; lease: bigint | undefined }>;

const allKeys = { start: "", end: undefined };

/** Runs steps through `Mvcc.begin`, and compares each result with the model's. */
export function checkTransaction(context: WriteContext, steps: readonly Step[], aborts: boolean): void {
  const { store, model } = context;
  const [real, expected] = [store.begin(nextEntry(store)), model.begin()];
  for (const step of steps) checkStep(context, step, real, expected);
  if (aborts) {
    real.abort();
    return expected.abort();
  }
  const { changes, revision } = real.commit();
  const before = model.revision;
  expected.commit();
  expect(revision).toBe(model.revision);
  expect(changes.map(changeLine)).toEqual(model.history(before + 1, allKeys).map(modelChange));
}

function checkStep(context: WriteContext, step: Step, real: WriteTransaction, expected: ModelTransaction): void {
  const { model, data } = context;
  switch (step.kind) {
    case "next-revision":
      real.nextRevision();
      return expected.nextRevision();
    case "bucket":
      real.setBucket("side", step.key, step.value === undefined ? undefined : bytes(step.value));
      return expected.setBucket(step.key, step.value);
    case "range": {
      const query = context.query(step.query);
      const rejection = query.revision === undefined ? undefined : model.rejection(query.revision);
      if (rejection !== undefined) return expect(() => real.range(queryOf(query))).toThrow(`mvcc/${rejection}`);
      return expectResult(real.range(queryOf(query)), model.range(query));
    }
    case "delete": {
      const found = real.deleteRange(rangeOf(data.span(step.span)), { wantPrevious: true });
      const deleted = expected.deleteRange(data.span(step.span));
      expect([found.deleted, found.previous.map(recordLine)]).toEqual([deleted.length, deleted.map(modelLine)]);
      return expect(found.leases.map(({ key, lease }) => [text(key), lease])).toEqual(
        deleted.filter(({ lease }) => lease !== 0n).map(({ key, lease }) => [key, lease]),
      );
    }
    case "put": {
      const put = modelPutOf(data, step);
      const previous = model.find(put.key, Number.POSITIVE_INFINITY);
      const line = previous && modelLine(previous);
      const stored = real.get(bytes(put.key));
      expect([stored && recordLine(stored.record), real.getMeta(bytes(put.key))?.version]).toEqual([
        line,
        previous?.version,
      ]);
      if (!expected.put(put.key, put.value, put.lease)) {
        return expect(() => real.put(keyPutOf(put))).toThrow("mvcc/key-not-found");
      }
      const found = real.put(keyPutOf(put));
      expect([found.previous && recordLine(found.previous), found.previousLease ?? 0n]).toEqual([
        line,
        previous?.lease ?? 0n,
      ]);
    }
  }
}

/** Runs one call of `Mvcc.write`, and compares it with the model's. @returns true if it was too large for memory. */
export async function checkWrite(
  { store, model, data }: WriteContext,
  choices: readonly WriteChoice[],
): Promise<boolean> {
  const expected = model.begin();
  const writes: Write[] = [];
  const counts: number[] = [];
  let isRefused = false;
  const add = (write: Write, count: number): void => {
    writes.push(write);
    counts.push(count);
  };
  const put = (one: ModelPut): void => {
    if (!expected.put(one.key, one.value, one.lease)) isRefused = true;
    add({ kind: "put", ...keyPutOf(one) }, 1);
  };
  for (const choice of choices) {
    if (choice.kind === "put") put(modelPutOf(data, choice));
    else if (choice.kind === "fill")
      for (const one of data.fill(choice)) put({ ...one, lease: data.lease(choice.lease) });
    else if (choice.kind === "delete") {
      const span = data.span(choice.span);
      add({ kind: "delete", range: rangeOf(span) }, expected.deleteRange(span).length);
    } else if (choice.kind === "revoke") {
      const lease = data.lease(choice.lease) as LeaseId;
      add({ kind: "delete-leased", lease }, expected.deleteRange(allKeys, lease).length);
    } else if (choice.kind === "bucket") {
      expected.setBucket(choice.key, choice.value);
      add({ ...choice, bucket: "side", value: choice.value === undefined ? undefined : bytes(choice.value) }, 0);
    } else {
      expected.nextRevision();
      add(choice, 0);
    }
  }
  const parts: string[] = [];
  const onPart = (changes: readonly Change[]) => void parts.push(...changes.map(changeLine));
  const writing = awaitSteps(store.write(nextEntry(store), writes, { onPart }));
  if (isRefused) {
    expected.abort();
    await expect(writing).rejects.toThrow("mvcc/key-not-found");
    return false;
  }
  const { committed, counts: written } = await writing;
  const before = model.revision;
  expected.commit();
  const changes = model.history(before + 1, allKeys).map(modelChange);
  expect([committed.revision, written]).toEqual([model.revision, counts]);
  if ("changes" in committed) expect(committed.changes.map(changeLine)).toEqual(changes);
  else expect([committed.changeCount, parts]).toEqual([changes.length, changes]);
  return !("changes" in committed);
}

function modelPutOf(data: HistoryData, { key, value, lease }: Put): ModelPut {
  return {
    key: data.key(key),
    value: value && data.value(value),
    lease: lease === undefined ? undefined : data.lease(lease),
  };
}

function keyPutOf({ key, value, lease }: ModelPut): KeyPut {
  return {
    key: bytes(key),
    value: value === undefined ? "keep" : bytes(value),
    lease: lease === undefined ? "keep" : leaseOf(lease),
  };
}
