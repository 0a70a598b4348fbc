import { CodedError } from "@quorate/common";

/** Why a member of an etcd cluster has stopped itself. */
export type MigrationFault =
  | { code: "migration/stopped"; reason: string }
  | { code: "migration/over-quota"; bytes: number; quotaBytes: number };

/** A migrating member would harm the cluster if it went on. */
export class MigrationStop extends CodedError<MigrationFault> {}
