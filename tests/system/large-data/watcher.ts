// One watch on a stream of its own. It collects digests, and compares them with the history at its end.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { WatchCreateRequest, WatchCreateRequest_FilterType, WatchRequest } from "@quorate/proto";
import type { Call, Client, Protocol } from "./client.ts";
import type { Model } from "./model.ts";
import { differenceOf, eventDigestOf, type Outline, revisionOf } from "./outline.ts";
import { keysOf } from "./requests.ts";

export type WatchOptions = Readonly<{
  /** Absent: the revision after the current one. */
  from?: number;
  prevKv?: boolean;
  fragment?: boolean;
  filter?: keyof typeof WatchCreateRequest_FilterType;
  /** Waits for periodic progress notifications instead of requesting one. */
  progressNotify?: boolean;
  protocol?: Protocol;
}>;

/** etcd's largest request plus its gRPC overhead. Only a single event makes a fragment larger. */
const fragmentBytesMax = 2 * 2 ** 20;
const progressRequest = WatchRequest.encode({ requestUnion: { kind: "progressRequest", value: {} } });

export class Watcher {
  readonly #model: Model;
  readonly #options: WatchOptions;
  readonly #from: number;
  readonly #call: Call;
  readonly #events: number[] = [];
  /** The number of events at the end of each response that is not a fragment. */
  readonly #boundaries: number[] = [];
  readonly #notifications: { revision: number; events: number }[] = [];
  #isCreated = false;
  #cancellation: Outline | undefined;

  private constructor(client: Client, model: Model, options: WatchOptions) {
    const { from = 0, prevKv = false, fragment = false, progressNotify = false, filter, protocol } = options;
    this.#model = model;
    this.#options = options;
    this.#from = from || model.revision + 1;
    const filters = filter === undefined ? [] : [WatchCreateRequest_FilterType[filter]];
    const fields = { ...keysOf(undefined), startRevision: BigInt(from), prevKv, fragment, progressNotify, filters };
    const message = WatchRequest.encode({
      requestUnion: { kind: "createRequest", value: WatchCreateRequest.create(fields) },
    });
    this.#call = client.open("Watch/Watch", message, (response, bytes) => this.#receive(response, bytes), protocol);
  }

  /** Watches the whole keyspace. Returns once the member has confirmed the watch. */
  static async create(client: Client, model: Model, options: WatchOptions): Promise<Watcher> {
    const watcher = new Watcher(client, model, options);
    await watcher.#until(() => watcher.#isCreated);
    return watcher;
  }

  /** Waits for all events up to the model's revision, checks them, and cancels the watch. */
  async verify(): Promise<void> {
    const rows = this.#expectedRows();
    const { progressNotify, protocol } = this.#options;
    await this.#until(() => {
      assert.equal(this.#cancellation, undefined, `the watch was cancelled: ${JSON.stringify(this.#cancellation)}`);
      if (this.#notifications.at(-1)?.revision === this.#model.revision) return true;
      if (progressNotify) return false;
      if (protocol === "JSON") return this.#events.length >= rows.length;
      this.#call.write(progressRequest);
      return false;
    });
    if (protocol !== "JSON") {
      this.#call.write(WatchRequest.encode({ requestUnion: { kind: "cancelRequest", value: { watchId: 0n } } }));
      await this.#until(() => this.#cancellation !== undefined);
    }
    this.#call.cancel();
    this.#compare(rows);
  }

  /** Waits until the watch is cancelled because of a compaction at this revision. */
  async verifyCompacted(revision: number): Promise<void> {
    await this.#until(() => this.#cancellation !== undefined);
    this.#call.cancel();
    assert.deepEqual([this.#cancellation?.compact_revision, this.#events.length], [revision, 0]);
  }

  #receive(response: Outline, bytes: number): void {
    const events = (response.events ?? []) as number[];
    assert.equal(Boolean(response.created), !this.#isCreated, "exactly the first response confirms the watch");
    this.#isCreated = true;
    if (response.canceled) this.#cancellation = response;
    if (events.length === 0) {
      if (response.created || response.canceled) return;
      this.#notifications.push({ revision: revisionOf(response), events: this.#events.length });
      return;
    }
    if (!this.#options.fragment) assert.ok(!response.fragment, "a fragment was not asked for");
    else assert.ok(events.length === 1 || bytes <= fragmentBytesMax, `a fragment has ${bytes} bytes`);
    for (const event of events) this.#events.push(event);
    if (!response.fragment) this.#boundaries.push(this.#events.length);
  }

  /** The call's timeout bounds the wait. */
  async #until(isDone: () => boolean): Promise<void> {
    const ended = this.#call.ended.then(() => assert.fail("the watch stream has ended"));
    ended.catch(() => {});
    while (!isDone()) await Promise.race([ended, sleep(50)]);
  }

  #expectedRows(): number[] {
    const { history } = this.#model;
    const rows: number[] = [];
    for (let row = 1; row <= history.lastRow; row++) {
      const droppedBy = history.get(row, "version") === 0 ? "NODELETE" : "NOPUT";
      if (history.get(row, "mod") >= this.#from && this.#options.filter !== droppedBy) rows.push(row);
    }
    return rows;
  }

  #compare(rows: readonly number[]): void {
    const { history } = this.#model;
    const expected = rows.map((row) => {
      const previous = history.get(row, "previous");
      const hasPrevious = this.#options.prevKv && history.get(previous, "version") > 0;
      const isDelete = history.get(row, "version") === 0;
      return eventDigestOf(isDelete, history.digest(row), hasPrevious ? history.digest(previous) : 0);
    });
    const fault = differenceOf(this.#events, expected, "events");
    if (fault !== undefined) assert.fail(`watch ${JSON.stringify(this.#options)}: ${fault}`);
    const revisionAt = (at: number): number => (at < rows.length ? history.get(rows[at] ?? 0, "mod") : Infinity);
    assert.equal(this.#boundaries.at(-1) ?? 0, rows.length, "the last response is a fragment");
    for (const at of this.#boundaries) {
      assert.notEqual(revisionAt(at - 1), revisionAt(at), `revision ${revisionAt(at)} is split between responses`);
    }
    for (const { revision, events } of this.#notifications) {
      assert.ok(revisionAt(events) > revision, `progress at ${revision} precedes an event of ${revisionAt(events)}`);
    }
  }
}
