import type { Clock } from "@quorate/common";
import { AlarmType } from "@quorate/proto";
import { publicError } from "@quorate/state-machine";
import type { MemberView } from "./member-view.js";
import type { Member } from "../../member/member.js";

const alarmNames: Readonly<Record<number, string>> = { [AlarmType.NOSPACE]: "NOSPACE", [AlarmType.CORRUPT]: "CORRUPT" };

/** Adapts a running member to the `MemberView` of the HTTP endpoints. */
export function createMemberView(
  member: Member,
  versions: { server: string; storage: string },
  ports: { clock: Clock; onProbed: (succeeded: boolean, seconds: number) => void },
): MemberView {
  const { state, api, core } = member;
  const probe = async (isLinearizable: boolean, signal: AbortSignal): Promise<string | undefined> => {
    const startMs = ports.clock.monotonicMs();
    const error = await api.probe({ isLinearizable }, signal);
    ports.onProbed(error === undefined, (ports.clock.monotonicMs() - startMs) / 1000);
    return error;
  };
  const hasLeader = (): boolean => core.raftStatus().leader !== undefined;
  return {
    versions: () => {
      const { clusterVersion: cluster, downgrade } = state.membership;
      // The procedure for a downgrade waits until the storage has the target version, here or in Status.
      const storage = cluster === undefined || cluster === downgrade?.target ? cluster : versions.storage;
      return { server: versions.server, cluster, storage };
    },
    // Liveness probes use this read. A member that applies no entries still votes, so it must not be restarted.
    serializableRead: async (signal) => (core.integrity.condition().halted ? undefined : probe(false, signal)),
    // A stalled disk is checked separately, because the read would succeed as long as nothing new is committed.
    linearizableRead: async (signal) =>
      core.stall === undefined ? probe(true, signal) : `the disk of the ${core.stall} is stalled or full`,
    // Return etcd's timeout message without waiting for the timeout. A disk problem has its own message above.
    knownReadError: () => {
      const { cause } = api.state.service;
      return api.failover.canServe || cause.startsWith("disk-") ? undefined : "etcdserver: request timed out";
    },
    whyReadsAreRefused: ({ excusesLostQuorum }) => {
      if (core.isUnreadable) return "the database is corrupt";
      if (core.hasCaughtUp || (excusesLostQuorum && !hasLeader())) return undefined;
      return publicError({ code: "server/not-caught-up" }).message;
    },
    alarms: () => [...new Set(state.alarms.list(AlarmType.NONE).map(({ alarm }) => alarmNames[alarm] ?? "UNKNOWN"))],
    clientUrls: () => state.membership.list().flatMap(({ clientURLs }) => clientURLs),
    hasLeader,
    isLearner: () => api.state.isLearner,
    isDiskFull: () => !api.state.hasFreeSpace,
    isAuthEnabled: () => api.state.isAuthEnabled,
    raftStatus: () => ({ id: member.id, ...core.raftStatus() }),
  };
}
