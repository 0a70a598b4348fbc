import {
  AlarmRequest_AlarmAction,
  AlarmType,
  DowngradeRequest_DowngradeAction,
  HealthCheckResponse_ServingStatus,
} from "@quorate/proto";
import type { CallOptions, StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { type Header, headerOf } from "../kv/header.js";
import { rpcs } from "../rpc.js";
import { StatusCode } from "../status-code.js";
import { readSnapshot, type SnapshotChunk } from "./snapshot.js";

/** The kind of an alarm. A number is an alarm type that this client does not know. */
export type AlarmKind = "no-space" | "corrupt" | number;

/** An alarm that is on. */
export type Alarm = { readonly memberId: bigint; readonly alarm: AlarmKind };

/** The status of a member. */
export type MemberStatus = {
  readonly header: Header;
  readonly version: string;
  readonly storageVersion: string;
  readonly dbSizeBytes: bigint;
  readonly dbSizeInUseBytes: bigint;
  readonly dbSizeQuotaBytes: bigint;
  /** 0n: it knows no leader. */
  readonly leader: bigint;
  readonly raftIndex: bigint;
  readonly raftTerm: bigint;
  readonly raftAppliedIndex: bigint;
  readonly errors: readonly string[];
  readonly isLearner: boolean;
  readonly downgrade: { readonly isEnabled: boolean; readonly targetVersion: string };
};

/** A digest of all keys and their history up to a revision: equal on all members. */
export type KeysHash = {
  readonly header: Header;
  readonly hash: number;
  /** -1n: nothing was ever compacted. */
  readonly compactRevision: bigint;
  readonly hashRevision: bigint;
};

/** The result of an endpoint's health check. */
export type EndpointHealth = {
  readonly endpoint: string;
  readonly isHealthy: boolean;
  readonly tookMs: number;
  /** Why the endpoint is unhealthy. */
  readonly error: ClientError | undefined;
};

const alarmNames = new Map<number, AlarmKind>([
  [AlarmType.NOSPACE, "no-space"],
  [AlarmType.CORRUPT, "corrupt"],
]);
const alarmNumbers = { "no-space": AlarmType.NOSPACE, corrupt: AlarmType.CORRUPT } as const;

/** Work whose length depends on the amount of data: no deadline unless one is given. */
const noDeadline = { timeoutMs: Number.POSITIVE_INFINITY } as const;

/** etcd's Maintenance service. Most calls concern one member, which the option `endpoint` selects. */
export class Maintenance {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** @throws ClientError */
  async status(options: CallOptions = {}): Promise<MemberStatus> {
    const response = await this.#caller.call(rpcs.status, {}, options);
    return {
      header: headerOf(response),
      version: response.version,
      storageVersion: response.storageVersion,
      dbSizeBytes: response.dbSize,
      dbSizeInUseBytes: response.dbSizeInUse,
      dbSizeQuotaBytes: response.dbSizeQuota,
      leader: response.leader,
      raftIndex: response.raftIndex,
      raftTerm: response.raftTerm,
      raftAppliedIndex: response.raftAppliedIndex,
      errors: response.errors,
      isLearner: response.isLearner,
      downgrade: {
        isEnabled: response.downgradeInfo?.enabled ?? false,
        targetVersion: response.downgradeInfo?.targetVersion ?? "",
      },
    };
  }

  /**
   * Reads a key from every endpoint, as `etcdctl endpoint health` does. That needs a leader and a quorum. Throws only
   * for a bad option.
   */
  async health(options: Omit<CallOptions, "endpoint"> = {}): Promise<EndpointHealth[]> {
    checkCallOptions(options);
    const { clock, endpoints } = this.#caller.ports;
    const check = async (endpoint: string): Promise<EndpointHealth> => {
      const startMs = clock.nowMs();
      let error: ClientError | undefined;
      try {
        await this.#caller.call(rpcs.range, { key: new TextEncoder().encode("health") }, { ...options, endpoint });
      } catch (caught) {
        if (!(caught instanceof ClientError)) throw caught;
        // A member needs a quorum to deny the permission, so it is healthy.
        if (caught.code !== "etcd/permission-denied") error = caught;
      }
      return { endpoint, isHealthy: error === undefined, tookMs: clock.nowMs() - startMs, error };
    };
    return Promise.all(endpoints.urls().map(check));
  }

  /**
   * Whether the member is ready, by gRPC's health service. etcd reports ready as long as it runs. @throws ClientError
   */
  async isServing(options: CallOptions = {}): Promise<boolean> {
    const response = await this.#caller
      .call(rpcs.healthCheck, { service: "readiness" }, options)
      .catch((error: unknown) => {
        if (!(error instanceof ClientError) || error.status !== StatusCode.NotFound) throw error;
        // etcd's health service knows only the empty service name.
        return this.#caller.call(rpcs.healthCheck, {}, options);
      });
    return response.status === HealthCheckResponse_ServingStatus.SERVING;
  }

  /** Forgets history below `revision`. @param options `isPhysical`: waits until the space is free. @throws ClientError */
  async compact(revision: bigint, options: CallOptions & { readonly isPhysical?: boolean } = {}): Promise<Header> {
    checkCallOptions(options, { isPhysical: "boolean" });
    const { isPhysical: physical = false, ...given } = options;
    const callOptions = physical ? { ...noDeadline, ...given } : given;
    return headerOf(await this.#caller.call(rpcs.compact, { revision, physical }, callOptions));
  }

  /** @throws ClientError */
  async alarms(options: CallOptions = {}): Promise<Alarm[]> {
    return alarmsOf(await this.#caller.call(rpcs.alarmList, { action: AlarmRequest_AlarmAction.GET }, options));
  }

  /** Ends one alarm, or all that are on. @returns those that were ended. @throws ClientError */
  async disarm(alarm?: Alarm, options: CallOptions = {}): Promise<Alarm[]> {
    const ended: Alarm[] = [];
    for (const { memberId, alarm: kind } of alarm === undefined ? await this.alarms(options) : [alarm]) {
      const request = {
        action: AlarmRequest_AlarmAction.DEACTIVATE,
        memberID: memberId,
        alarm: typeof kind === "number" ? kind : alarmNumbers[kind],
      };
      ended.push(...alarmsOf(await this.#caller.call(rpcs.alarm, request, { retryWrites: "always", ...options })));
    }
    return ended;
  }

  /** Gives unused space back to the file system. @throws ClientError */
  async defragment(options: CallOptions = {}): Promise<void> {
    await this.#caller.call(rpcs.defragment, {}, { ...noDeadline, ...options });
  }

  /** A digest of the member's whole file, for tests. @throws ClientError */
  async hash(options: CallOptions = {}): Promise<{ readonly header: Header; readonly hash: number }> {
    const response = await this.#caller.call(rpcs.hash, {}, { ...noDeadline, ...options });
    return { header: headerOf(response), hash: response.hash };
  }

  /** @param revision 0n: the latest. @throws ClientError */
  async hashKv(revision = 0n, options: CallOptions = {}): Promise<KeysHash> {
    const response = await this.#caller.call(rpcs.hashKv, { revision }, { ...noDeadline, ...options });
    const { hash, compactRevision, hashRevision } = response;
    return { header: headerOf(response), hash, compactRevision, hashRevision };
  }

  /**
   * Streams the member's database in chunks, which form a file that etcd's tools can restore. With the metadata
   * `quorate-snapshot-format: sqlite`, a Quorate member sends its SQLite database instead.
   * @throws ClientError "client/snapshot-damaged"
   */
  snapshot(options: StreamOptions = {}): AsyncGenerator<SnapshotChunk, void, undefined> {
    return readSnapshot(this.#caller, options);
  }

  /** Transfers the leadership. @throws ClientError "etcd/not-leader" if the request went to a follower. */
  async moveLeader(target: bigint, options: CallOptions = {}): Promise<void> {
    await this.#caller.call(rpcs.moveLeader, { targetID: target }, options);
  }

  /** @returns the cluster's version. @throws ClientError */
  async downgrade(
    action: "validate" | "enable" | "cancel",
    version: string,
    options: CallOptions = {},
  ): Promise<{ readonly header: Header; readonly version: string }> {
    const number = {
      validate: DowngradeRequest_DowngradeAction.VALIDATE,
      enable: DowngradeRequest_DowngradeAction.ENABLE,
      cancel: DowngradeRequest_DowngradeAction.CANCEL,
    }[action];
    const response = await this.#caller.call(rpcs.downgrade, { action: number, version }, options);
    return { header: headerOf(response), version: response.version };
  }
}

function alarmsOf(response: { alarms: { memberID: bigint; alarm: number }[] }): Alarm[] {
  return response.alarms.map(({ memberID, alarm }) => ({ memberId: memberID, alarm: alarmNames.get(alarm) ?? alarm }));
}
