import type { Clock, Logger, Timer } from "@quorate/common";
import {
  DowngradeRequest_DowngradeAction as DowngradeAction,
  MembershippbDowngradeInfoSetRequest as DowngradeInfoSetRequest,
} from "@quorate/proto";
import {
  encodeDowngradeResponse,
  encodeEntry,
  EntryField,
  type ErrorDetail,
  type MemberState,
} from "@quorate/state-machine";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { MaintenanceOptions } from "../contract/core-options.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import type { ReadGate, WaitingRead } from "../lead/read-gate.js";
import type { Proposals } from "../propose/proposals.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ClusterVersion } from "./cluster-version.js";
import type { ReadSpans } from "../tracing/read-spans.js";

type DowngradeQuestion = Extract<ToCore, { kind: "downgrade" }>;

type DowngradeParts = Readonly<{
  state: Pick<MemberState, "membership" | "compatibility">;
  ids: RequestIds;
  requests: Requests;
  gate: ReadGate;
  readSpans: ReadSpans;
  headers: AnswerHeaders;
  leadership: Leadership;
  proposals: Proposals;
  clusterVersion: ClusterVersion;
}>;

/**
 * Takes a cluster back to the version before its own. While a downgrade is in progress the leader
 * lowers the version of the cluster, so that older members may join; it ends by itself when every
 * member runs the older version, or when it is cancelled.
 */
export class Downgrade implements RequestOwner {
  readonly #parts: DowngradeParts;
  readonly #checkMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Requests that wait for a ReadIndex. */
  readonly #waiting = new Map<number, WaitingRead>();
  #timer: Timer | undefined;

  constructor(
    parts: DowngradeParts,
    { maintenance }: { maintenance?: Pick<MaintenanceOptions, "downgradeCheckMs"> | undefined },
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#parts = parts;
    this.#checkMs = maintenance?.downgradeCheckMs ?? 0;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    if (this.#checkMs > 0) this.#timer = this.#clock.after(this.#checkMs, () => this.#look(), "coarse");
  }

  stop(): void {
    this.#timer?.cancel();
  }

  request(question: DowngradeQuestion): void {
    const { serial, action, version } = question;
    if (action === DowngradeAction.CANCEL) return this.#afterCommitted(question, () => this.#cancelJob(question));
    if (action !== DowngradeAction.VALIDATE && action !== DowngradeAction.ENABLE) {
      return this.#parts.requests.fail(serial, { code: "server/unknown-method" });
    }
    const target = parseTarget(version);
    if (target === undefined) return this.#parts.requests.fail(serial, { code: "server/downgrade-version-format" });
    this.#afterCommitted(question, () => {
      const fault = this.#findFault(target);
      if (fault !== undefined) return this.#parts.requests.fail(serial, fault);
      if (action === DowngradeAction.ENABLE) this.#propose(question, { enabled: true, ver: target });
      else this.#reply(serial);
    });
  }

  cancel(serial: number): void {
    this.#forget(serial);
  }

  giveUp(serial: number): void {
    this.#forget(serial);
    this.#parts.requests.fail(serial, { code: "server/timed-out" });
  }

  #forget(serial: number): void {
    const read = this.#waiting.get(serial);
    this.#endWait(serial);
    this.#parts.proposals.cancel(serial);
    if (read !== undefined) this.#parts.gate.forget(read);
  }

  #afterCommitted({ serial, trace }: DowngradeQuestion, run: () => void): void {
    const read: WaitingRead = {
      serve: () => {
        const fault = this.#parts.requests.recheckPermission(serial);
        if (fault !== undefined) read.refuse(fault);
        else if (this.#endWait(serial)) run();
      },
      refuse: (fault) => {
        if (this.#endWait(serial)) this.#parts.requests.fail(serial, fault);
      },
    };
    this.#waiting.set(serial, read);
    this.#parts.requests.enter(serial, this);
    this.#parts.readSpans.waiting(serial, trace);
    this.#parts.gate.wait(read);
  }

  #endWait(serial: number): boolean {
    this.#parts.readSpans.waited(serial);
    return this.#waiting.delete(serial);
  }

  #findFault(target: string): ErrorDetail | undefined {
    const { clusterVersion, downgrade } = this.#parts.state.membership;
    if (!this.#parts.state.compatibility.mayChangeClusterVersion)
      return { code: "server/migrating", reason: "a downgrade" };
    if (clusterVersion === undefined) return { code: "server/downgrade-without-version" };
    if (target !== versionBefore(clusterVersion)) return { code: "server/downgrade-target" };
    return downgrade === undefined ? undefined : { code: "server/downgrade-in-progress" };
  }

  /** As in etcd, cancelling when nothing is in progress succeeds. */
  #cancelJob(question: DowngradeQuestion): void {
    if (this.#parts.state.membership.downgrade !== undefined) {
      return this.#propose(question, { enabled: false, ver: "" });
    }
    this.#logger.warn("failed to cancel a downgrade", { error: "etcdserver: no inflight downgrade job" });
    this.#reply(question.serial);
  }

  #reply(serial: number): void {
    const { requests, headers, state } = this.#parts;
    requests.reply(serial, [encodeDowngradeResponse(headers.now(), state.membership.clusterVersion)]);
  }

  #propose({ serial, trace }: DowngradeQuestion, info: { enabled: boolean; ver: string }): void {
    const { ids, proposals } = this.#parts;
    const id = { proposer: ids.proposer, serial };
    const entry = encodeEntry(EntryField.downgradeInfoSet, DowngradeInfoSetRequest.encode(info), id);
    proposals.propose(serial, entry, trace);
  }

  /** The leader ends a downgrade that has reached all members. */
  async #look(): Promise<void> {
    const { state, leadership, clusterVersion, proposals } = this.#parts;
    this.start();
    const target = state.membership.downgrade?.target;
    if (target === undefined || !leadership.isLeader) return;
    const versions = await clusterVersion.askAll();
    const isOver = versions.every((version) => version !== undefined && parseTarget(version) === target);
    if (!isOver || state.membership.downgrade?.target !== target) return;
    this.#logger.info("the cluster has been downgraded", { "cluster-version": target });
    proposals.proposeOwn(EntryField.downgradeInfoSet, DowngradeInfoSetRequest.encode({ enabled: false, ver: "" }));
  }
}

/** Normalizes `3.6`, `3.6.1` and `3.6.0-rc.1` to `3.6.0`. Undefined if the text is not a version. */
function parseTarget(text: string): string | undefined {
  const found = /^(\d+)\.(\d+)(\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?)?$/.exec(text);
  return found === null ? undefined : `${Number(found[1])}.${Number(found[2])}.0`;
}

/** The previous minor version. */
function versionBefore(version: string): string {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return `${major}.${minor - 1}.0`;
}
