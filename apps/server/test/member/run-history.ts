import type { FakeStream } from "@quorate/api/test/fake-call";
import { expect } from "vitest";
import { clusterId, type Harness, memberId } from "../support/harness.js";
import { type MethodResponse, responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { Model, type Operation, type RelativeRevision, streamCount, type Write } from "@quorate/state-machine/model";
import { resourceExhausted, type SlowReaders } from "./slow-readers.js";

const unanswered = Symbol("unanswered");

/**
 * Carries out a history on a member and on the model, and compares all that clients see.
 *
 * With `readers`, the member has small limits and its clients read slowly. It may then refuse a read,
 * and divide ranges and events into messages in another way. Nothing else may differ.
 */
export class HistoryRun {
  readonly #harness: Harness;
  readonly #model = new Model({ clusterId, memberId });
  readonly #readers: SlowReaders | undefined;
  #streams: FakeStream[] = [];
  #term = 0;
  #steps = 0;

  constructor(harness: Harness, readers?: SlowReaders) {
    this.#harness = harness;
    this.#readers = readers;
  }

  async begin(): Promise<void> {
    await this.#led(this.#harness.clock.monotonicMs());
  }

  async step(operation: Operation): Promise<void> {
    await this.#carryOut(operation);
    this.#model.advance(this.#harness.clock.monotonicMs());
    const expectsEvents = [...this.#model.watches.streams.values()].some(({ sent }) => sent.length > 0);
    if (expectsEvents && this.#readers?.holdAll) await this.#readAll();
    await this.#readWatches();
    this.#compareWatches();
    await this.#readers?.readSome(this.#harness);
    this.#steps += 1;
    if (this.#steps % 6 === 0) this.#harness.noteDatabase();
  }

  async end(): Promise<void> {
    await this.#readAll();
  }

  async #carryOut(operation: Operation): Promise<void> {
    const model = this.#model;
    switch (operation.kind) {
      case "range":
        return this.#range(operation);
      case "put":
      case "delete":
      case "txn":
      case "revoke": {
        const { method, request } = requestOf(operation);
        return this.#same(method, request, this.#write(operation));
      }
      case "burst":
        return this.#burst(operation.writes);
      case "compact":
        return this.#compact(operation);
      case "grant":
        return this.#grant(operation);
      case "time-to-live": {
        const request = { ID: operation.ID, keys: operation.keys };
        return this.#same("Lease/LeaseTimeToLive", request, model.leaseTimeToLive(request));
      }
      case "leases":
        return this.#same("Lease/LeaseLeases", {}, model.leaseLeases());
      case "keep-alive":
        return this.#keepAlive(operation.ID);
      case "wait":
        return this.#harness.advance(operation.ms);
      case "watch": {
        const startRevision = operation.start === undefined ? 0n : this.#revision(operation.start);
        const request = { ...operation.request, startRevision };
        await this.#send(operation.stream, { kind: "createRequest", value: request });
        return model.watches.create(operation.stream, request);
      }
      case "cancel":
        await this.#send(operation.stream, { kind: "cancelRequest", value: { watchId: operation.watchId } });
        return model.watches.cancel(operation.stream, operation.watchId);
      case "progress":
        await this.#send(operation.stream, { kind: "progressRequest", value: {} });
        return model.watches.progress(operation.stream);
      case "restart":
        return this.#restart(operation.by);
      case "crash-in-flight":
        return this.#crashInFlight(operation);
    }
  }

  async #same(method: string, request: PlainMessage, expected: MethodResponse): Promise<void> {
    if (this.#readers === undefined) return expect(await this.#harness.ask(method, request)).toEqual(expected);
    await this.#readers.ask(this.#harness, method, request, expected);
  }

  /** Lets the slow clients finish, which may take a little time. */
  async #readAll(): Promise<void> {
    if (this.#readers === undefined) return;
    await this.#readers.readAll(this.#harness);
    await this.#harness.advance(5);
    this.#model.advance(this.#harness.clock.monotonicMs());
  }

  /** Reads the watch streams until nothing more comes. */
  async #readWatches(): Promise<void> {
    if (this.#readers === undefined) return;
    while (this.#streams.some((stream) => stream.queuedBytes > 0)) {
      for (const stream of this.#streams) stream.drain();
      await this.#harness.settle();
    }
  }

  #write(write: Write): MethodResponse {
    switch (write.kind) {
      case "put":
        return this.#model.put(write.request);
      case "delete":
        return this.#model.deleteRange(write.request);
      case "txn":
        return this.#model.txn(write.request);
      case "revoke":
        return this.#model.leaseRevoke({ ID: write.ID });
    }
  }

  /** What is sent in one turn is done in the order in which it was sent. */
  async #burst(writes: readonly Write[]): Promise<void> {
    const calls = writes.map((write) => {
      const { method, request } = requestOf(write);
      return { method, call: this.#harness.begin(method, request) };
    });
    const expected = writes.map((write) => this.#write(write));
    await this.#harness.settle();
    await this.#readAll();
    const responses = calls.map(({ method, call }) => responseOf(method, call));
    expect(responses).toEqual(expected);
  }

  async #range(operation: Extract<Operation, { kind: "range" }>): Promise<void> {
    const revision = operation.revision === undefined ? 0n : this.#revision(operation.revision);
    const request = { ...operation.request, revision };
    if (!operation.isStream) return this.#same("KV/Range", request, this.#model.range(request));
    const expected = this.#model.rangeStream(request);
    const call = this.#harness.stream(pathOf("KV/RangeStream"), encodeRequest("KV/RangeStream", request));
    await this.#harness.settle();
    await this.#readAll();
    const chunks = call.take().map((message) => decodeResponse("KV/RangeStream", message));
    if ("error" in expected) expect({ status: call.status, chunks }).toEqual({ status: expected.error, chunks: [] });
    else if (this.#readers !== undefined && call.status?.code === resourceExhausted) expect(chunks).toEqual([]);
    else {
      expect(call.status).toEqual({ code: 0, message: "" });
      if (this.#readers === undefined) expect(chunks).toEqual(expected.chunks);
      else expect(joinedChunks(chunks)).toEqual(joinedChunks(expected.chunks));
    }
  }

  /** The space is freed before anything else happens, so that what is left of the compacted revision is certain. */
  async #compact(operation: Extract<Operation, { kind: "compact" }>): Promise<void> {
    const request = { revision: this.#revision(operation.revision), physical: operation.physical };
    const expected = this.#model.compact(request);
    const call = this.#harness.begin("KV/Compact", request);
    await this.#harness.settle();
    await this.#readAll(); // their revisions may be compacted by now
    while (!call.isOver) await this.#harness.advance(10);
    expect(responseOf("KV/Compact", call)).toEqual(expected);
    await this.#harness.advance(30);
  }

  async #grant({ ID, TTL }: { ID: bigint; TTL: bigint }): Promise<void> {
    const response = await this.#harness.ask("Lease/LeaseGrant", { ID, TTL });
    const chosen = ID === 0n && "ok" in response ? (response.ok.ID as bigint) : ID;
    if (ID === 0n && "ok" in response) {
      expect(chosen).toBeGreaterThan(0n);
      expect(this.#model.leases.has(chosen)).toBe(false);
    }
    expect(response).toEqual(this.#model.leaseGrant({ ID, TTL }, chosen));
  }

  async #keepAlive(ID: bigint): Promise<void> {
    const call = this.#harness.stream(pathOf("Lease/LeaseKeepAlive"));
    const { response, isPending } = this.#model.leaseKeepAlive(ID);
    call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID }));
    await this.#harness.settle();
    if (isPending) {
      expect(call.take()).toEqual([]);
      await this.#harness.advance(500);
    }
    expect(call.take().map((message) => decodeResponse("Lease/LeaseKeepAlive", message))).toEqual([response]);
    call.halfClose();
    await this.#harness.settle();
    expect(call.status).toEqual({ code: 0, message: "" });
  }

  async #send(stream: number, requestUnion: PlainMessage): Promise<void> {
    (this.#streams[stream] as FakeStream).receive(encodeRequest("Watch/Watch", { requestUnion }));
    await this.#harness.settle();
  }

  async #restart(by: "stop" | "process" | "power"): Promise<void> {
    await this.#readAll();
    if (by === "stop") await this.#harness.stop();
    else await this.#harness.crash(by);
    const ended = by === "stop" ? { code: 14, message: "etcdserver: server stopped" } : undefined;
    for (const stream of this.#streams) expect(stream.status).toEqual(ended);
    await this.#startAgain(by === "stop");
  }

  /** The member dies while it works on a put: afterwards that is there whole or not at all, and if it was answered it is there. */
  async #crashInFlight(operation: Extract<Operation, { kind: "crash-in-flight" }>): Promise<void> {
    await this.#readAll();
    const call = this.#harness.begin("KV/Put", operation.request);
    // No time passes: all that a put takes happens at once.
    for (let timers = 0; timers < operation.timers && !call.isOver; timers++) await this.#harness.clock.step();
    const response = call.isOver ? (call.status?.code ?? 0) === 0 : unanswered;
    await this.#harness.crash(operation.by);
    await this.#startAgain(false);
    const { header } = await this.#harness.status();
    const isThere = header?.revision === BigInt(this.#model.store.revision + 1);
    if (response !== unanswered) expect(isThere).toBe(response);
    if (isThere) expect("ok" in this.#model.put(operation.request)).toBe(true);
    else expect(header?.revision).toBe(BigInt(this.#model.store.revision));
    for (let stream = 0; stream < streamCount; stream++) this.#model.watches.take(stream);
  }

  async #startAgain(isOrderly: boolean): Promise<void> {
    this.#model.end(isOrderly);
    // No process starts within the millisecond of its end; the ids a member hands out are made of the time of its start.
    await this.#harness.clock.advance(1);
    const beforeMs = this.#harness.clock.monotonicMs();
    await this.#harness.start();
    await this.#led(beforeMs);
  }

  async #led(beforeMs: number): Promise<void> {
    const nowMs = this.#harness.clock.monotonicMs();
    expect(nowMs).toBe(beforeMs); // so that the model knows when deadlines were set
    const { raftTerm } = await this.#harness.status();
    expect(Number(raftTerm)).toBeGreaterThan(this.#term);
    this.#term = Number(raftTerm);
    this.#model.lead(this.#term, nowMs);
    this.#streams = Array.from({ length: streamCount }, () =>
      this.#harness.stream(pathOf("Watch/Watch"), undefined, { room: this.#readers?.drawRoom() }),
    );
    for (let stream = 0; stream < streamCount; stream++) this.#model.watches.open(stream);
  }

  #compareWatches(): void {
    for (let stream = 0; stream < streamCount; stream++) {
      const sent = (this.#streams[stream] as FakeStream)
        .take()
        .map((message) => decodeResponse("Watch/Watch", message));
      const expected = this.#model.watches.take(stream);
      if (this.#readers === undefined) expect(byWatcher(sent)).toEqual(byWatcher(expected));
      else expect(byWatcher(sent.flatMap(byRevision))).toEqual(byWatcher(expected.flatMap(byRevision)));
      expect((this.#streams[stream] as FakeStream).status).toBeUndefined();
    }
  }

  #revision({ from, by }: RelativeRevision): bigint {
    const { revision, compacted } = this.#model.store;
    const base = from === "now" ? revision : from === "compacted" ? compacted : 0;
    return BigInt(base) + BigInt(by);
  }
}

function requestOf(write: Write): { method: string; request: PlainMessage } {
  switch (write.kind) {
    case "put":
      return { method: "KV/Put", request: write.request };
    case "delete":
      return { method: "KV/DeleteRange", request: write.request };
    case "txn":
      return { method: "KV/Txn", request: write.request };
    case "revoke":
      return { method: "Lease/LeaseRevoke", request: { ID: write.ID } };
  }
}

/** Between the watchers of a stream there is no order; each one's own messages have one. */
function byWatcher(messages: readonly PlainMessage[]): Partial<Record<string, PlainMessage[]>> {
  return Object.groupBy(messages, ({ watchId }) => String(watchId));
}

/** A message for each revision. A revision that was divided between messages gives too many. */
function byRevision(message: PlainMessage): PlainMessage[] {
  const events = message.events as unknown as { kv: { modRevision: bigint } }[];
  if (events.length === 0) return [message];
  const groups = Map.groupBy(events, ({ kv }) => kv.modRevision);
  return [...groups.values()].map((group) => ({ ...message, header: {}, events: group }) as PlainMessage);
}

/** The keys of all chunks, and what the last one says of the range. */
function joinedChunks(chunks: readonly PlainMessage[]): PlainMessage {
  const responses = chunks.map(({ rangeResponse }) => rangeResponse as PlainMessage);
  return { ...responses.at(-1), kvs: responses.flatMap(({ kvs }) => kvs as PlainMessage[]) };
}
