import { setImmediate } from "node:timers/promises";
import { ArchiveWriter, type ObjectStore, readCatalog, StoreError } from "@quorate/backup";
import type { MemberId } from "@quorate/common";
import { type BackupOptions, ContinuousBackup } from "@quorate/features/backup";
import { DiagnoseResponse } from "@quorate/proto";
import type { BackupCondition } from "@quorate/proto/internal";
import { ModelStore, openModelStore } from "@quorate/tests-harness";
import { onTestFinished, vi } from "vitest";
import { ClusterHarness, type ClusterHarnessOptions } from "../../support/cluster-harness.js";

/** The model store as a backup target. */
export class FakeTarget extends ModelStore implements ObjectStore {
  fullListings = 0;
  readonly #port = openModelStore(this, StoreError);
  readonly put = this.#port.put;
  readonly get = this.#port.get;
  readonly has = this.#port.has;
  readonly sizeOf = this.#port.sizeOf;
  readonly delete = this.#port.delete;

  list(prefix: string, signal?: AbortSignal) {
    if (prefix === "") this.fullListings++;
    return this.#port.list(prefix, signal);
  }

  /** For each timeline, the first and last revision of each range that can be restored. */
  async ranges(): Promise<number[][][]> {
    const timelines = await readCatalog({ store: this });
    return timelines.map(({ ranges }) => ranges.map(({ from, to }) => [from.revision, to.revision]));
  }

  count(kind: "log" | "base"): number {
    return [...this.objects.keys()].filter((name) => name.includes(`/${kind}/`)).length;
  }
}

type Given = Omit<ClusterHarnessOptions, "backup"> &
  Readonly<{
    settings?: Partial<BackupOptions>;
    settingsOf?: (member: MemberId) => Partial<BackupOptions>;
    targetOf?: (member: MemberId, shared: FakeTarget) => FakeTarget | undefined;
  }>;

/** Clusters that share a target share the count. */
const workAt = new WeakMap<FakeTarget, { count: number }>();

/** An in-process cluster with continuous backup. Simulated time stands still while Node's thread pool compresses. */
export async function backedUpCluster(
  { settings, settingsOf, targetOf = (_, shared) => shared, ...given }: Given = {},
  target = new FakeTarget(),
) {
  const working = workAt.get(target) ?? countWork();
  workAt.set(target, working);
  const harness = new ClusterHarness({
    ...given,
    backup: ({ member, disk }) => {
      const store = targetOf(member, target);
      const usual = {
        url: "file:///archive",
        lagMaxMs: 5000,
        baseEveryMs: 3_600_000,
        key: undefined,
        retainedBytesMax: 1 << 20,
      };
      const options = { ...usual, retention: { ageMs: 0, count: 0 }, ...settings, ...settingsOf?.(member) };
      return (
        store &&
        ((source, own, ports) => new ContinuousBackup(source, { ...own, ...options }, { ...ports, disk, store }))
      );
    },
  });
  onTestFinished(() => harness.dispose());
  const { cluster } = harness;
  const settle = async (): Promise<void> => {
    do await setImmediate();
    while (working.count > target.hanging);
  };
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      await cluster.advance(100);
      await settle();
    }
  };
  await harness.start(...harness.founders);
  await pass(1500);
  return {
    harness,
    target,
    pass,
    /** @returns the revision after the last put. */
    async put(count = 1, value = "v"): Promise<number> {
      const leader = await harness.led();
      for (let n = 0; n < count; n++) {
        await harness.must(leader, "KV/Put", { key: `k${n}`, value });
        await settle();
      }
      return harness.member(leader).state.mvcc.revision;
    },
    /** Stops members at the same time. @returns the simulated milliseconds that it took. */
    async stop(...members: readonly MemberId[]): Promise<number> {
      let [isOver, tookMs] = [false, 0];
      const stopped = Promise.all(members.map((member) => cluster.stop(member))).finally(() => {
        isOver = true;
      });
      for (; !isOver && tookMs < 60_000; tookMs += 100) await pass(100);
      if (isOver) await stopped;
      return tookMs;
    },
    condition: (member = harness.leader as MemberId) =>
      harness.member(member).core.backup?.condition() as BackupCondition,
    async findings(): Promise<string[]> {
      const call = harness.begin(await harness.led(), "Insight/Diagnose", {});
      await cluster.until(() => call.isOver);
      return DiagnoseResponse.decode(call.message as Uint8Array).findings.map(({ kind }) => kind);
    },
  };
}

/** Counts the writer's calls that are in progress. */
function countWork(): { count: number } {
  vi.restoreAllMocks();
  const working = { count: 0 };
  type Methods = Record<string, (...args: never[]) => Promise<unknown>>;
  const watch = (owner: Methods, name: string, adapt = (args: never[]) => args): void => {
    const original = owner[name] as Methods[string];
    vi.spyOn(owner, name).mockImplementation(function (this: unknown, ...args) {
      working.count++;
      return original.apply(this, adapt(args)).finally(() => working.count--);
    });
  };
  for (const name of ["append", "writeBase", "prune"]) watch(ArchiveWriter.prototype as unknown as Methods, name);
  // Reading the WAL and asking a quorum wait for simulated timers, so they do not count.
  const uncounted =
    (run: (index: number) => Promise<unknown>) =>
    (index: number): Promise<unknown> => {
      working.count--;
      return run(index).finally(() => working.count++);
    };
  watch(ArchiveWriter as unknown as Methods, "open", ([given, ...others]) => {
    const options = given as unknown as { entryAt(index: number): Promise<unknown> };
    return [{ ...options, entryAt: uncounted(options.entryAt) } as never, ...others];
  });
  watch(ArchiveWriter.prototype as unknown as Methods, "meetOthers", ([isCurrent, ...others]) => [
    uncounted(isCurrent as never) as never,
    ...others,
  ]);
  return working;
}
