import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "../member-json.js";

/** Who is in a cluster, and who never comes back. */
export type Membership = Readonly<{
  members: readonly MemberRecord[];
  removed: readonly MemberId[];
  /** Present where the v2 store has it, which then counts. */
  clusterVersion?: string | undefined;
}>;
