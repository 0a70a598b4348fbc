import type { CoreView } from "@quorate/core";
import type { RpcCall } from "@quorate/core/contract";
import { MvccError } from "@quorate/mvcc";
import { latin1FromBytes } from "@quorate/mvcc/internal";
import { type QuotaListRequest, type QuotaRemoveRequest, QuotaResponse, type QuotaSetRequest } from "@quorate/proto";
import { compactionWarnings, describeQuota, fitWarnings } from "./quota-reports.js";
import { encodeLimits, type Quota, type QuotaTable, quotedPrefix, unlimited } from "./quota-table.js";

type Core = CoreView<"state" | "live" | "requests" | "headers" | "readIndexQueue" | "valueChanges">;

/** A list waits this long for the measurement of a new quota, which a small database finishes at once. */
const measurementWait = { stepMs: 20, stepsMax: 50 };

function limitOf(requested: bigint, old: number): number {
  if (requested === 0n) return old;
  return requested < 0n ? Infinity : Number(requested);
}

/** Serves the RPCs of quotas. Each first catches up with the leader, because it depends on the existing quotas. */
export class QuotaCalls {
  readonly #core: Core;
  readonly #table: QuotaTable;

  constructor(core: Core, table: QuotaTable) {
    this.#core = core;
    this.#table = table;
  }

  async set(call: RpcCall<QuotaSetRequest>): Promise<void> {
    const { serial, request } = call;
    const name = latin1FromBytes(request.prefix);
    const refuse = (reason: string): void => this.#core.requests.fail(serial, { code: "server/bad-value", reason });
    if ([request.bytesLimit, request.keysLimit].some((one) => one < -1n || one > Number.MAX_SAFE_INTEGER))
      return refuse(`a limit must be from -1 to ${Number.MAX_SAFE_INTEGER}`);
    if (!(await this.#catchUp(serial))) return;
    const old = this.#table.get(name)?.limits ?? unlimited;
    const bytes = limitOf(request.bytesLimit, old.bytes);
    const keys = limitOf(request.keysLimit, old.keys);
    if (bytes === Infinity && keys === Infinity) return refuse("a quota needs a limit on bytes or on keys");
    this.#core.valueChanges.propose(call, [{ kind: "quota", name, value: encodeLimits({ bytes, keys }) }], () => {
      const quota = this.#table.get(name) as Quota;
      this.#respond(serial, [quota], compactionWarnings(this.#core, quota));
    });
  }

  async remove(call: RpcCall<QuotaRemoveRequest>): Promise<void> {
    const name = latin1FromBytes(call.request.prefix);
    if ((await this.#catchUp(call.serial)) && this.#find(call.serial, [name]) !== undefined)
      this.#core.valueChanges.propose(call, [{ kind: "quota", name, value: undefined }]);
  }

  async list({ serial, request }: RpcCall<QuotaListRequest>): Promise<void> {
    const table = this.#table;
    const names = [...new Set(request.prefixes.map(latin1FromBytes))];
    if (!(await this.#catchUp(serial))) return;
    for (let step = 0; ; step++) {
      const quotas = names.length === 0 ? table.all() : this.#find(serial, names);
      if (quotas === undefined) return;
      const isMeasured = quotas.every(({ prefix }) => table.ledger().spaceOf(prefix).isMeasured);
      if (isMeasured || step === measurementWait.stepsMax) return this.#respond(serial, quotas);
      await new Promise<void>((resolve) => this.#core.ports.clock.after(measurementWait.stepMs, resolve));
    }
  }

  /** @returns false if the call has failed. */
  async #catchUp(serial: number): Promise<boolean> {
    const { readIndexQueue, requests, options } = this.#core;
    const isCurrent = await readIndexQueue.caughtUp(options.limits.requestTimeoutMs / 2);
    if (!isCurrent) requests.fail(serial, { code: "server/timed-out" });
    return isCurrent;
  }

  /** Fails the call if a prefix has no quota. */
  #find(serial: number, prefixes: readonly string[]): Quota[] | undefined {
    const prefix = prefixes.find((one) => this.#table.get(one) === undefined);
    if (prefix === undefined) return prefixes.map((one) => this.#table.get(one) as Quota);
    this.#core.requests.fail(serial, { code: "server/quota-not-found", reason: quotedPrefix({ prefix }) });
    return undefined;
  }

  #respond(serial: number, listed: readonly Quota[], ownWarnings: readonly string[] = []): void {
    const { requests, headers } = this.#core;
    try {
      const quotas = listed.map((quota) => describeQuota(this.#core, this.#table, quota));
      const warnings = [...fitWarnings(this.#core, this.#table), ...ownWarnings];
      requests.respond(serial, [headers.current(), QuotaResponse.encode({ quotas, warnings })]);
    } catch (error) {
      if (!(error instanceof MvccError)) throw error;
      requests.fail(serial, error.fault);
    }
  }
}
