// Writes the objects of a namespace while the control plane runs. Owners come before their dependents, and a deleted
// Namespace comes last: until then the API server refuses whatever a controller creates in place of a missing dependent.
import type { KeyValue } from "@quorate/proto";
import { CommandFailure } from "../../../command-failure.js";
import { ExitCode } from "../../../exit-codes.js";
import { printableText } from "../../../output/printable-text.js";
import type { ConditionalWrite } from "../conditional-writes.js";
import type { KeyState } from "../key-history.js";
import { selectKey, selectPrefixes } from "../key-selection.js";
import { latin1 } from "../remembered-keys.js";
import type { States } from "../restore-ending.js";
import type { RestoreReport } from "../restore-report.js";
import type { Writer } from "../restore-writer.js";
import type { NamespaceKeys } from "./namespace-keys.js";
import { readObjectFacts } from "./object-facts.js";
import { type OrderedObject, type Placed, stagesOf } from "./restore-order.js";

/**
 * The pause between two stages. Controllers watch each resource separately, so they could otherwise see a dependent before
 * its owner, whose UID the garbage collector remembers as deleted.
 */
const stagePauseMs = 1_000;
/** Encrypted objects can have hundreds of stages, whose pauses shrink towards this total, but not below the minimum. */
const [totalPauseMs, stagePauseMinMs] = [60_000, 100];

/** A write without its value, which is read again when its turn comes. */
type Planned = OrderedObject & { readonly write: ConditionalWrite };

type Dependencies = {
  readonly writer: Writer;
  readonly report: RestoreReport;
  pause(ms: number): Promise<void>;
  warn(line: string): void;
};

/** Collects the writes of a restore, and passes them on in a safe order when all are known. */
export class NamespaceWriter implements Writer {
  readonly #keys: NamespaceKeys;
  readonly #states: States;
  readonly #dependencies: Dependencies;
  readonly #objects: Planned[] = [];
  readonly #deletions: ConditionalWrite[] = [];
  #namespace: ConditionalWrite | undefined;

  private constructor(keys: NamespaceKeys, states: States, dependencies: Dependencies) {
    this.#keys = keys;
    this.#states = states;
    this.#dependencies = dependencies;
  }

  /** @throws CommandFailure if the namespace did not exist then, or if its controller would delete the objects again. */
  static async open(keys: NamespaceKeys, states: States, dependencies: Dependencies): Promise<NamespaceWriter> {
    const { name, ownKey } = keys;
    const [then, now] = [await readKey(states.to, ownKey), await readKey(states.from, ownKey)];
    const { revision } = states.to;
    const refuse = (reason: string) => new CommandFailure(ExitCode.Error, `namespace ${name} ${reason}`);
    if (then === undefined) {
      throw refuse(`did not exist at revision ${revision}: see "log ${ownKey}", and check --etcd-prefix`);
    }
    if ((await readObjectFacts(then.value))?.isTerminating === true) {
      throw refuse(`was being deleted at revision ${revision}: choose one before the changes in "log ${ownKey}"`);
    }
    if (now !== undefined && (await readObjectFacts(now.value))?.isTerminating === true) {
      throw refuse(`is being deleted: wait until it is gone, or end the deletion with "restore ${ownKey}"`);
    }
    return new NamespaceWriter(keys, states, dependencies);
  }

  get revisions(): ReadonlySet<bigint> {
    return this.#dependencies.writer.revisions;
  }

  async add(given: ConditionalWrite): Promise<void> {
    // The copy does not keep the response in memory.
    const write = { ...given, key: Uint8Array.from(given.key) };
    const key = latin1(write.key);
    if (key === this.#keys.ownKey) this.#namespace = write;
    else if (write.put === undefined) this.#deletions.push(write);
    else {
      const [resource = "", name] = [this.#keys.resourceOf(key), key.slice(key.lastIndexOf("/") + 1)];
      const facts = await readObjectFacts(write.put.value);
      this.#objects.push({
        resource,
        name,
        createRevision: write.put.createRevision,
        facts,
        write: { ...write, put: undefined },
      });
    }
  }

  async finish(): Promise<void> {
    const { writer, pause } = this.#dependencies;
    const stages = stagesOf(this.#objects);
    this.#warnOfControllers(stages.flat());
    const taken = await this.#readAllocations();
    const pauseMs = Math.max(stagePauseMinMs, Math.min(stagePauseMs, totalPauseMs / stages.length));
    for (const [at, stage] of stages.entries()) {
      if (at > 0) await pause(pauseMs);
      await this.#writeStage(stage, taken);
    }
    for (const deletion of this.#deletions) await writer.add(deletion);
    await writer.finish();
    if (this.#namespace === undefined) return;
    if (stages.length > 0) await pause(stagePauseMs);
    await writer.add(this.#namespace);
    await writer.finish();
  }

  async #writeStage(stage: readonly Placed<Planned>[], taken: ReadonlyMap<string, string>): Promise<void> {
    const { writer, report } = this.#dependencies;
    const pairs = this.#states.to.read(stage.map(({ object }) => object.write.key));
    for (const { object, owners } of stage) {
      const { value: put } = await pairs.next();
      const { write, facts } = object;
      const absent = owners.find((owner) => owner.write.modRevision === 0n && report.hasLeft(owner.write.key));
      const conflict = facts?.allocations.find((allocation) => taken.has(allocation));
      if (absent !== undefined) report.skipped(write.key, `its owner ${printableText(absent.write.key)} was skipped`);
      else if (conflict !== undefined) report.skipped(write.key, `its ${conflict} belongs to ${taken.get(conflict)}`);
      else await writer.add({ ...write, put });
    }
    await writer.finish();
  }

  /** The addresses and node ports of the Services that stay as they are, each with the key of its Service. */
  async #readAllocations(): Promise<Map<string, string>> {
    const taken = new Map<string, string>();
    if (!this.#objects.some(({ facts }) => facts !== undefined && facts.allocations.length > 0)) return taken;
    const writes = [...this.#objects.map(({ write }) => write), ...this.#deletions];
    const replaced = new Set(writes.map(({ key }) => latin1(key)));
    const { from } = this.#states;
    const services = from.keys(selectPrefixes([`${this.#keys.root}services/specs/`]));
    const keys = (await Array.fromAsync(services, ({ key }) => key)).filter((key) => !replaced.has(latin1(key)));
    for await (const { key, value } of from.read(keys)) {
      for (const allocation of (await readObjectFacts(value))?.allocations ?? [])
        taken.set(allocation, printableText(key));
    }
    return taken;
  }

  #warnOfControllers(placed: readonly Placed<Planned>[]): void {
    const { warn } = this.#dependencies;
    const advice = "Stop kube-controller-manager and the operators during this restore";
    if (this.#namespace?.modRevision !== 0n && placed.some(({ owners }) => owners.length > 0)) {
      warn(`${advice}, or they may replace dependents before those are back, because the namespace exists.`);
    } else if (placed.some(({ object }) => object.facts === undefined && object.resource !== "secrets")) {
      warn(`${advice} if an owner may be younger than its dependent, because encrypted objects return oldest first.`);
    }
  }
}

async function readKey(state: KeyState, name: string): Promise<KeyValue | undefined> {
  const found = await Array.fromAsync(state.keys(selectKey(name)), ({ key }) => key);
  return (await Array.fromAsync(state.read(found)))[0];
}
