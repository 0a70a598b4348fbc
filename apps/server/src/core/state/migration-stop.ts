import { CodedError } from "@quorate/common";

/** Why a member of an etcd cluster has stopped itself. */
export type MigrationFault = { code: "migration/stopped"; reason: string };

/** A migrating member's data differs from etcd's, or would after the next entry. */
export class MigrationStop extends CodedError<MigrationFault> {}
