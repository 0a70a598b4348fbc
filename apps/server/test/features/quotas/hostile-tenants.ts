// A seeded search for a tenant that exceeds its quota, raises NOSPACE or makes a well-behaved tenant's write fail.
import { type CallOptions, type FakeUnary, newConnection } from "@quorate/api/test/fake-call";
import type { MemberId, Revision } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { chargeOfPut } from "@quorate/mvcc/internal";
import { AlarmType, KeyValue } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { expect } from "vitest";
import type { ClusterHarness, ClusterHarnessOptions } from "../../support/cluster-harness.js";
import { type Ask, guard, logIn, READWRITE } from "../../support/guarded.js";
import type { PlainMessage } from "../../support/plain.js";

const kib = 1024;
const valueBytesMax = 16 * kib;
const quotas = [
  { prefix: "/good/", bytes: 256 * kib, keys: 1000 },
  { prefix: "/a/", bytes: 512 * kib, keys: 400 },
  { prefix: "/a/inner/", bytes: 128 * kib, keys: 40 },
  { prefix: "/b/", bytes: 256 * kib, keys: 100_000 },
];
/** Three times the outermost quotas, which is the least that the documented rule allows. */
const quotaBytes = 3 * 1024 * kib;
const tenants = ["good", "a", "b"] as const;
const everything = { kind: "span", start: Buffer.from([0]), end: undefined } as const;

export const optionsOf = (seed: number): ClusterHarnessOptions => ({
  seed,
  network: { dropChance: 0, repeatChance: 0, delayMsMin: 1, delayMsMax: 8 },
  options: { quotaBytes, requestBytesMax: 64 * kib, snapshotCount: 100, catchUpEntries: 20 },
});

type Request = readonly [method: string, request: PlainMessage];
const putOp = (value: PlainMessage): PlainMessage => ({ request: { kind: "requestPut", value } });
const txnOp = (value: PlainMessage): PlainMessage => ({ request: { kind: "requestTxn", value } });

/** The use of a prefix as clients can read it, without the store's own accounts. */
export function readUse(mvcc: Mvcc, prefix: string): { bytes: number; keys: number } {
  const recordsAt = (revision?: Revision) => mvcc.range({ range: everything, revision }).records;
  const isInside = ({ key }: KeyValue): boolean => Buffer.from(key).toString("latin1").startsWith(prefix);
  const decoded = (records: readonly Uint8Array[]) => records.map((one) => KeyValue.decode(one)).filter(isInside);
  const oldest = mvcc.compactedRevision ?? (1 as Revision);
  const puts = decoded(recordsAt(oldest));
  for (let from = (oldest + 1) as Revision; from <= mvcc.revision;) {
    const { changes, next } = mvcc.history(from, { revisionsMax: 1000, bytesMax: 2 ** 24 });
    puts.push(...decoded(changes.filter(({ kind }) => kind === "put").map(({ record }) => record)));
    from = next;
  }
  const bytes = puts.reduce((sum, { key, value }) => sum + chargeOfPut(key.length, value.length), 0);
  return { bytes, keys: decoded(recordsAt()).length };
}

export class HostileTenants {
  /** The writes that a quota has refused. */
  refusals = 0;
  readonly #harness: ClusterHarness;
  readonly #data: DataGenerator;
  readonly #logins = new Map<string, CallOptions>();
  #keyCount = 0;

  constructor(harness: ClusterHarness, seed: number) {
    this.#harness = harness;
    this.#data = new DataGenerator(seed);
  }

  async run(rounds: number): Promise<void> {
    const rightsOf = (name: string) => [{ permType: READWRITE, key: `/${name}/`, rangeEnd: `/${name}0` }];
    await guard(
      this.#ask,
      tenants.map((name) => ({ name, rights: rightsOf(name) })),
    );
    await this.#logIn();
    for (const { prefix, bytes, keys } of quotas)
      await this.#asRoot("Quota/Set", { prefix, bytesLimit: BigInt(bytes), keysLimit: BigInt(keys) });
    await this.#harness.level();
    for (let round = 0; round < rounds; round++) await this.#round();
    await this.#checkAccounts();
    await this.#checkRecovery();
  }

  readonly #ask: Ask = async (method, request, options) =>
    this.#harness.must(await this.#harness.led(), method, request, options);

  #asRoot(method: string, request: PlainMessage): Promise<PlainMessage> {
    return this.#ask(method, request, this.#logins.get("root"));
  }

  async #logIn(): Promise<void> {
    for (const name of [...tenants, "root"]) this.#logins.set(name, await logIn(this.#ask, name));
    await this.#harness.level();
  }

  #below(limit: number): number {
    return Buffer.from(this.#data.bytes(4)).readUInt32BE() % limit;
  }

  #oneOf<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  /** Both hostile tenants send a burst through all members. In some rounds a member fails meanwhile. */
  async #round(): Promise<void> {
    const harness = this.#harness;
    const { cluster } = harness;
    const calls: FakeUnary[] = [];
    for (const tenant of ["a", "b"]) {
      const login = this.#logins.get(tenant);
      const { ID: lease } = await this.#ask("Lease/LeaseGrant", { TTL: 2n }, login);
      const attack = this.#attackOf(tenant === "a" ? this.#oneOf(["/a/", "/a/inner/"]) : "/b/", lease);
      for (const member of cluster.running) {
        const options = { ...login, connection: newConnection() };
        for (let left = 30; left > 0; left--) calls.push(harness.begin(member, ...attack(), options));
      }
    }
    const write = { key: `/good/${this.#below(20)}`, value: this.#data.token(500) };
    const good = cluster.running.map((member) => harness.begin(member, "KV/Put", write, this.#logins.get("good")));
    const ledgers = () => cluster.running.map((member) => harness.member(member).state.mvcc.prefixes);
    const ledgersBefore = ledgers();
    await cluster.advance(this.#below(20));
    // A cancelled write may still be applied.
    if (this.#below(3) === 0) for (const call of calls) if (this.#below(2) === 0) call.cancel();
    const failed = this.#below(3) === 0 ? await this.#failMember() : undefined;
    await cluster.until(() => good.every((call, at) => call.isOver || harness.founders[at] === failed));
    for (const [at, { status }] of good.entries()) {
      // The log is so short here that a healthy follower can need a snapshot, which replaces its ledger. As in etcd,
      // it then never learns the result of a write that the snapshot contains.
      const mayTimeOut = failed !== undefined || ledgers()[at] !== ledgersBefore[at];
      if (mayTimeOut) expect(status?.message ?? "").not.toMatch(/quota|space|too many/);
      else expect(status, "the write of the well-behaved tenant").toMatchObject({ code: 0 });
    }
    if (failed === undefined) await cluster.until(() => calls.every(({ isOver }) => isOver));
    else await this.#logIn();
    this.refusals += calls.filter(({ status }) => status?.message.startsWith("quorate: quota exceeded")).length;
    await harness.level();
    await this.#checkBounds();
    if (this.#below(3) === 0) await this.#compact(this.#below(2) * this.#below(30));
  }

  #attackOf(prefix: string, lease: PlainMessage[string]): () => Request {
    const fresh = (): string => `${prefix}${this.#keyCount++}`;
    const hot = (): string => `${prefix}hot${this.#below(3)}`;
    const put = (key: string, bytes: number): PlainMessage => ({ key, value: this.#data.token(bytes) });
    const attacks: (() => Request)[] = [
      () => ["KV/Put", put(fresh(), valueBytesMax)],
      () => ["KV/Put", put(hot(), valueBytesMax)],
      // Each of these takes a whole page of the file.
      () => ["KV/Put", put(fresh(), 2100)],
      () => ["KV/Put", { key: fresh().padEnd(1010, "k"), lease }],
      () => ["KV/Put", { ...put(fresh(), 1), lease }],
      () => ["KV/Txn", { success: Array.from({ length: 8 }, () => putOp(put(fresh(), 0))) }],
      () => ["KV/Put", this.#below(8) === 0 ? put(hot(), valueBytesMax) : { key: hot(), ignoreValue: true }],
      () => {
        const compare = [{ key: fresh(), result: 1, target: 0 }];
        return ["KV/Txn", { compare, failure: [txnOp({ success: [putOp(put(fresh(), valueBytesMax))] })] }];
      },
      () => ["KV/Put", put(`/good/${this.#keyCount++}`, valueBytesMax)],
      () => ["KV/DeleteRange", { key: `${prefix}${this.#below(10)}`, rangeEnd: `${prefix}${this.#below(10)}` }],
      () => ["Lease/LeaseGrant", { TTL: 1000n }],
    ];
    const [first, second] = [this.#oneOf(attacks), this.#oneOf(attacks)];
    return () => (this.#below(4) === 0 ? second() : first());
  }

  /** Takes a member, often the leader, away for a while. It may need a snapshot afterwards. */
  async #failMember(): Promise<MemberId> {
    const harness = this.#harness;
    const { cluster, founders } = harness;
    const member = this.#below(2) === 0 ? await harness.led() : this.#oneOf(founders);
    const fault = this.#oneOf(["crash", "pause", "deaf"]);
    if (fault === "crash") cluster.crash(member, "process");
    else if (fault === "pause") cluster.pause(member);
    // Its proposals still reach the leader, but it does not learn what has been applied.
    else for (const other of founders) cluster.network.cut(other, member);
    await cluster.advance(3000);
    if (fault === "crash") await harness.start(member);
    else if (fault === "pause") cluster.wake(member);
    else cluster.network.heal();
    await cluster.advance(3000);
    return member;
  }

  async #compact(keptRevisions: number): Promise<void> {
    const { mvcc } = this.#harness.member(await this.#harness.led()).state;
    const revision = mvcc.revision - keptRevisions;
    if (revision > (mvcc.compactedRevision ?? 0)) await this.#asRoot("KV/Compact", { revision: BigInt(revision) });
  }

  async #checkBounds(): Promise<void> {
    const { mvcc, alarms } = this.#harness.member(await this.#harness.led()).state;
    expect(alarms.isActive(AlarmType.NOSPACE), "NOSPACE").toBe(false);
    for (const { prefix, bytes, keys } of quotas) {
      const used = readUse(mvcc, prefix);
      const window = { bytes: Math.max(bytes / 32, chargeOfPut(20, valueBytesMax)), keys: Math.max(keys / 32, 16) };
      expect(used.bytes, `the bytes of ${prefix}`).toBeLessThanOrEqual(bytes + 3 * window.bytes);
      expect(used.keys, `the keys of ${prefix}`).toBeLessThanOrEqual(keys + 2 * window.keys);
    }
  }

  /** Every member must report what clients can read, and what `du` finds in its file. */
  async #checkAccounts(): Promise<void> {
    const harness = this.#harness;
    await harness.cluster.advance(10_000);
    for (const member of harness.founders) {
      const { core, state } = harness.member(member);
      for (const { prefix, usedBytes, dataBytes, keys, measuring } of core.quotaUses()) {
        const { total } = await harness.cluster.finished(
          state.mvcc.usage({ prefix, depth: 1, limit: 1, largestKeys: 0 }),
        );
        expect({ bytes: Number(usedBytes), keys: Number(keys), dataBytes: Number(dataBytes), measuring }).toEqual({
          ...readUse(state.mvcc, Buffer.from(prefix).toString()),
          dataBytes: total.liveBytes + total.historyBytes,
          measuring: false,
        });
      }
    }
  }

  /** No lost write may keep a share of a quota: after a deletion, one write can take all that is left. */
  async #checkRecovery(): Promise<void> {
    const harness = this.#harness;
    await this.#logIn();
    const login = this.#logins.get("a");
    await this.#ask("KV/DeleteRange", { key: "/a/", rangeEnd: "/a0" }, login);
    await this.#compact(0);
    await harness.cluster.advance(1000);
    for (const member of harness.founders)
      await harness.must(member, "KV/Put", { key: "/a/inner/last", value: this.#data.token(40 * kib) }, login);
  }
}
