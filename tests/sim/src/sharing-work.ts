import { isDeepStrictEqual } from "node:util";
import type { MemberId } from "@quorate/common";
import {
  QuotaListRequest,
  QuotaRemoveRequest,
  QuotaResponse,
  QuotaSetRequest,
  SettingsChangeRequest,
  SettingsResponse,
} from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import type { KeySpace } from "@quorate/testkit/internal";
import type { SharingAction, Step } from "./plan.js";
import { SimFailure } from "./sim-failure.js";
import type { CallEnd, SimWorld } from "./sim-world.js";
import { latin1 } from "./truth.js";
import { bytesOf, showMessage } from "./wire.js";

/** Only the mixed keys get limits that refuse writes, because the checks of progress need the other keys. */
const limitsByPrefix: Record<string, { bytes: number[]; keys: number[] }> = {
  "": { bytes: [1e9], keys: [-1, 1e6] },
  k: { bytes: [1e8], keys: [-1, 1e5] },
  m: { bytes: [60_000, 400_000, 1e8], keys: [-1, 12, 1000] },
  m0: { bytes: [-1, 20_000, 200_000], keys: [3, 1000] },
  m1: { bytes: [20_000, 200_000], keys: [-1, 5] },
};
/** None of these values stops writes or deletes history within a run. Some are invalid. */
const valuesBySetting: Record<string, string[]> = {
  "quota-backend-bytes": ["4GiB", "8GiB", "much"],
  "backup-retention-age": ["100h", "200h"],
  "log-level": ["warn", "debug", "loud"],
};

const listQuotas = ["/quoratepb.Quota/List", QuotaListRequest.encode({ prefixes: [] })] as const;
const listSettings = ["/quoratepb.Settings/List", new Uint8Array(0)] as const;
/** A measurement that has failed is repeated after 30 s. */
const responseLimitMs = 60_000;

/** In half of the runs, an operator keeps changing quotas and cluster settings. */
export function makeSharingSteps(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 15_000_017);
  const steps: Step[] = [];
  if (!random.chance(0.5)) return steps;
  for (let atMs = 0; atMs < faultsMs; atMs += random.pick([10, 400, 1500])) {
    const [prefix, limits] = random.pick(Object.entries(limitsByPrefix));
    const [name, values] = random.pick(Object.entries(valuesBySetting));
    const set = {
      kind: "set-quota",
      prefix,
      bytes: random.pick(limits.bytes),
      keys: random.pick(limits.keys),
    } as const;
    const action = random.pick<SharingAction>([
      set,
      set,
      set,
      { kind: "remove-quota", prefix },
      { kind: "change-setting", name, value: random.pick(values) },
      { kind: "change-setting", name, value: random.chance(0.5) ? undefined : random.pick(values) },
      { kind: "list-quotas" },
    ]);
    steps.push({ atMs, who: "sharing", at: random.integer(0, 59), action });
  }
  return steps;
}

/** Changes quotas and cluster settings during the faults. The history check finds a refused write that had an effect. */
export class SharingWork {
  /** Changes that were acknowledged, and quotas whose use was compared at the end. */
  readonly counts = { sharingChanges: 0, comparedQuotas: 0 };
  readonly #world: SimWorld;

  constructor(world: SimWorld) {
    this.#world = world;
  }

  run(at: MemberId, action: SharingAction): void {
    this.#world.note(`operator at ${at}: ${JSON.stringify(action)}`);
    this.#world.unary(at, ...callOf(action), (end) => {
      if ("message" in end && action.kind !== "list-quotas") this.counts.sharingChanges++;
    });
  }

  /**
   * Requires of an idle cluster that its voters have the same settings and quotas, and that the use which each has
   * counted through its crashes, snapshots and compactions equals a new measurement.
   */
  async check(voters: readonly MemberId[], keys: KeySpace): Promise<void> {
    const settings = [];
    const counted = [];
    for (const voter of voters) {
      settings.push(SettingsResponse.decode(await this.#ask(voter, listSettings)).settings);
      counted.push(await this.#quotasAt(voter));
    }
    requireEqual("equal settings", settings);
    requireEqual("equal quotas", counted);
    const [voter, quotas] = [voters[0] as MemberId, counted[0] ?? []];
    for (const quota of quotas) {
      const prefix = latin1(quota.prefix);
      await this.#ask(voter, callOf({ kind: "remove-quota", prefix }));
      await this.#ask(voter, callOf({ kind: "set-quota", prefix, bytes: 1e9, keys: -1 }));
      const measured = (await this.#quotasAt(voter)).find((one) => latin1(one.prefix) === prefix);
      const live = keys.range({ key: "a", end: "~" }).filter(({ key }) => key.startsWith(prefix)).length;
      requireEqual("the use of a quota is exact", [
        { prefix, usedBytes: quota.usedBytes, dataBytes: quota.dataBytes, keys: quota.keys },
        { prefix, usedBytes: measured?.usedBytes, dataBytes: measured?.dataBytes, keys: BigInt(live) },
      ]);
      this.counts.comparedQuotas++;
    }
  }

  async #quotasAt(member: MemberId) {
    const quotasOf = (message: Uint8Array) => QuotaResponse.decode(message).quotas;
    return quotasOf(await this.#ask(member, listQuotas, (message) => quotasOf(message).every((one) => !one.measuring)));
  }

  /** Repeats a call until it has a response that `isFinal`. */
  async #ask(at: MemberId, call: Call, isFinal = (_message: Uint8Array) => true): Promise<Uint8Array> {
    const world = this.#world;
    const limitMs = world.nowMs() + responseLimitMs;
    for (;;) {
      const end = await world.cluster.finished(new Promise<CallEnd>((resolve) => world.unary(at, ...call, resolve)));
      if ("message" in end && isFinal(end.message)) return end.message;
      if (world.nowMs() > limitMs) throw new SimFailure("converges", `${call[0]} at ${at}: ${showMessage(end)}`);
      await world.cluster.advance(500);
    }
  }
}

type Call = readonly [path: string, request: Uint8Array];

function callOf(action: SharingAction): Call {
  switch (action.kind) {
    case "set-quota": {
      const limits = { bytesLimit: BigInt(action.bytes), keysLimit: BigInt(action.keys) };
      return ["/quoratepb.Quota/Set", QuotaSetRequest.encode({ prefix: bytesOf(action.prefix), ...limits })];
    }
    case "remove-quota":
      return ["/quoratepb.Quota/Remove", QuotaRemoveRequest.encode({ prefix: bytesOf(action.prefix) })];
    case "list-quotas":
      return listQuotas;
    case "change-setting": {
      const { name, value } = action;
      const change = value === undefined ? { unset: [name] } : { set: [{ name, value }] };
      return ["/quoratepb.Settings/Change", SettingsChangeRequest.encode(change)];
    }
  }
}

function requireEqual(rule: string, [first, ...others]: readonly unknown[]): void {
  const other = others.find((one) => !isDeepStrictEqual(one, first));
  if (other !== undefined) throw new SimFailure(rule, `${showMessage(first)} differs from ${showMessage(other)}`);
}
