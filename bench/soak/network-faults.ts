// The network faults of the soak. Each leaves a quorum.
import type { Cut } from "@quorate/tests-harness";

export type Role = "leader" | "follower" | "other";

/** The links between `victim` and the members in `from` are cut. The role `other` is never the victim. */
export type NetworkFault = Readonly<{ victim: Role; from: readonly Role[]; how: Cut }>;

export const networkFaults: Readonly<Record<string, NetworkFault>> = {
  "an isolated leader": { victim: "leader", from: ["follower", "other"], how: "silent" },
  "an isolated follower": { victim: "follower", from: ["leader", "other"], how: "silent" },
  "one cut link": { victim: "follower", from: ["leader"], how: "silent" },
  "resets of the leader's connections": { victim: "leader", from: ["follower", "other"], how: "reset" },
};
