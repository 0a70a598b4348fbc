import { CodedError } from "@quorate/common";

/** Why a member of an etcd cluster has stopped itself. */
export type MigrationFault =
  { code: "migration/stopped"; reason: string } | { code: "migration/over-quota"; bytes: number; quotaBytes: number };

/** Stops a migrating member that would harm the cluster if it continued. */
export class MigrationStop extends CodedError<MigrationFault> {}
