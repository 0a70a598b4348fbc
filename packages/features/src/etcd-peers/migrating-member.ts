import type { ClusterId, MemberId } from "@quorate/common";
import type { MemberCore } from "@quorate/core";
import type { MemberState } from "@quorate/state-machine";
import type { Migration } from "../migration/feature.js";

/** The parts of a running member that etcd's peer protocol uses. */
export type MigratingMember = Readonly<{
  id: MemberId;
  cluster: ClusterId;
  state: MemberState;
  /** `settled` resolves when the file operations that have begun are finished. */
  files: Readonly<{ settled(): Promise<void> }>;
  core: Pick<MemberCore, "raftStatus"> & Readonly<{ migration: Pick<Migration, "mayRevealHash"> }>;
  /** Resolves when clients may be served. */
  ready: Promise<void>;
}>;

/** The settings that etcd's peer protocol uses. */
export type MigrationConfig = Readonly<{
  dataDir: string;
  walDir: string | undefined;
  bootstrap: Readonly<{ advertisedPeerUrls: readonly Readonly<{ text: string }>[] }>;
  memory: Readonly<{ conversionCacheBytes: number }>;
}>;
