import type { BackupRetention } from "@quorate/core/contract";

/** How the backup and the witness reach S3. */
export type S3Settings = Readonly<{
  endpoint: string | undefined;
  region: string | undefined;
  usesPathStyle: boolean | undefined;
  serverSideEncryption?: "AES256" | "aws:kms" | undefined;
  kmsKeyId?: string | undefined;
  /** Replaces `endpoint` for the witness. */
  witnessEndpoint?: string | undefined;
}>;

/** Continuous backup. The URLs and the key file are checked when the backup code is loaded. */
export type BackupSettings = Readonly<{
  url: string;
  /** The time within which an acknowledged write reaches the backup. */
  lagMaxMs: number;
  /** The time between base snapshots, the full copies from which the backed-up log continues. */
  baseEveryMs: number;
  retention: BackupRetention;
  keyFile: string | undefined;
  s3: S3Settings;
}>;
