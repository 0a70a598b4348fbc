import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "../member-json.js";

/** The members of a cluster, and the removed IDs, which can never be used again. */
export type Membership = Readonly<{
  members: readonly MemberRecord[];
  removed: readonly MemberId[];
  /** The cluster version in etcd's v2 store, if it has one. It takes precedence over the version in the v3 database. */
  clusterVersion?: string | undefined;
}>;
