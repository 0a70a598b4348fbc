import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "../member-json.js";

/** The members of a cluster, and the removed IDs, which can never be used again. */
export type Membership = Readonly<{
  members: readonly MemberRecord[];
  removed: readonly MemberId[];
  /** Present if the v2 store has a cluster version, which then takes precedence. */
  clusterVersion?: string | undefined;
}>;
