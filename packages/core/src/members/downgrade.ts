import type { Clock, Logger, Timer } from "@quorate/common";
import {
  DowngradeRequest_DowngradeAction as DowngradeAction,
  MembershippbDowngradeInfoSetRequest as DowngradeInfoSetRequest,
} from "@quorate/proto";
import { encodeDowngradeResponse, encodeEntry, EntryField, type Fault, type MemberState } from "@quorate/state-machine";
import type { ResponseHeaders } from "../contract/response-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { MaintenanceOptions } from "../contract/core-options.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import type { Leadership } from "../lead/leadership.js";
import type { ReadIndexQueue, WaitingRead } from "../lead/read-index-queue.js";
import type { Proposals } from "../propose/proposals.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ClusterVersion } from "./cluster-version.js";
import type { ReadSpans } from "../tracing/read-spans.js";

type DowngradeRequest = Extract<ToCore, { kind: "downgrade" }>;

type DowngradeDependencies = Readonly<{
  state: Pick<MemberState, "membership" | "compatibility">;
  ids: RequestIds;
  requests: PendingRequests;
  readIndexQueue: ReadIndexQueue;
  readSpans: ReadSpans;
  headers: ResponseHeaders;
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
  readonly #dependencies: DowngradeDependencies;
  readonly #checkMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Requests that wait for a ReadIndex. */
  readonly #waiting = new Map<number, WaitingRead>();
  #timer: Timer | undefined;

  constructor(
    dependencies: DowngradeDependencies,
    { maintenance }: { maintenance?: Pick<MaintenanceOptions, "downgradeCheckMs"> | undefined },
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#dependencies = dependencies;
    this.#checkMs = maintenance?.downgradeCheckMs ?? 0;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    if (this.#checkMs > 0) this.#timer = this.#clock.after(this.#checkMs, () => this.#finishIfComplete(), "coarse");
  }

  stop(): void {
    this.#timer?.cancel();
  }

  request(request: DowngradeRequest): void {
    const { serial, action, version } = request;
    if (action === DowngradeAction.CANCEL) return this.#afterReadIndex(request, () => this.#cancelJob(request));
    if (action !== DowngradeAction.VALIDATE && action !== DowngradeAction.ENABLE) {
      return this.#dependencies.requests.fail(serial, { code: "server/unknown-method" });
    }
    const target = parseTarget(version);
    if (target === undefined)
      return this.#dependencies.requests.fail(serial, { code: "server/downgrade-version-format" });
    this.#afterReadIndex(request, () => {
      const fault = this.#validateTarget(target);
      if (fault !== undefined) return this.#dependencies.requests.fail(serial, fault);
      if (action === DowngradeAction.ENABLE) this.#propose(request, { enabled: true, ver: target });
      else this.#respond(serial);
    });
  }

  cancel(serial: number): void {
    this.#forget(serial);
  }

  timeOut(serial: number): void {
    this.#forget(serial);
    this.#dependencies.requests.fail(serial, { code: "server/timed-out" });
  }

  #forget(serial: number): void {
    const read = this.#waiting.get(serial);
    this.#endWait(serial);
    this.#dependencies.proposals.cancel(serial);
    if (read !== undefined) this.#dependencies.readIndexQueue.remove(read);
  }

  #afterReadIndex({ serial, trace }: DowngradeRequest, run: () => void): void {
    const read: WaitingRead = {
      serial,
      serve: () => {
        const fault = this.#dependencies.requests.recheckPermission(serial);
        if (fault !== undefined) read.reject(fault);
        else if (this.#endWait(serial)) run();
      },
      reject: (fault) => {
        if (this.#endWait(serial)) this.#dependencies.requests.fail(serial, fault);
      },
    };
    this.#waiting.set(serial, read);
    this.#dependencies.requests.register(serial, this);
    this.#dependencies.readSpans.waiting(serial, trace);
    this.#dependencies.readIndexQueue.wait(read);
  }

  /** @returns false if the request was no longer waiting for its ReadIndex. */
  #endWait(serial: number): boolean {
    this.#dependencies.readSpans.endWait(serial);
    return this.#waiting.delete(serial);
  }

  #validateTarget(target: string): Fault | undefined {
    const { clusterVersion, downgrade } = this.#dependencies.state.membership;
    if (!this.#dependencies.state.compatibility.mayChangeClusterVersion)
      return { code: "server/migrating", reason: "a downgrade" };
    if (clusterVersion === undefined) return { code: "server/downgrade-without-version" };
    if (target !== versionBefore(clusterVersion)) return { code: "server/downgrade-target" };
    return downgrade === undefined ? undefined : { code: "server/downgrade-in-progress" };
  }

  /** As in etcd, cancelling when nothing is in progress succeeds. */
  #cancelJob(request: DowngradeRequest): void {
    if (this.#dependencies.state.membership.downgrade !== undefined) {
      return this.#propose(request, { enabled: false, ver: "" });
    }
    this.#logger.warn("failed to cancel a downgrade", { error: "etcdserver: no inflight downgrade job" });
    this.#respond(request.serial);
  }

  #respond(serial: number): void {
    const { requests, headers, state } = this.#dependencies;
    requests.respond(serial, [encodeDowngradeResponse(headers.current(), state.membership.clusterVersion)]);
  }

  #propose({ serial, trace }: DowngradeRequest, info: { enabled: boolean; ver: string }): void {
    const { ids, proposals } = this.#dependencies;
    const id = { proposer: ids.proposer, serial };
    const entry = encodeEntry(EntryField.downgradeInfoSet, DowngradeInfoSetRequest.encode(info), id);
    proposals.propose(serial, entry, trace);
  }

  /** The leader ends a downgrade that has reached all members. */
  async #finishIfComplete(): Promise<void> {
    const { state, leadership, clusterVersion, proposals } = this.#dependencies;
    this.start();
    const target = state.membership.downgrade?.target;
    if (target === undefined || !leadership.isLeader) return;
    const versions = await clusterVersion.fetchVersions();
    const isComplete = versions.every((version) => version !== undefined && parseTarget(version) === target);
    if (!isComplete || state.membership.downgrade?.target !== target) return;
    this.#logger.info("the cluster has been downgraded", { "cluster-version": target });
    proposals.proposeInternal(EntryField.downgradeInfoSet, DowngradeInfoSetRequest.encode({ enabled: false, ver: "" }));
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
