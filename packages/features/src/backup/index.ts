export type { BackupOptions } from "./backup-context.js";
export { type BackupSource, backupStopMsMax, type CreateBackup, type MemberBackup } from "./backup-port.js";
export type { BackupSettings, S3Settings } from "./backup-settings.js";
export { ContinuousBackup } from "./continuous-backup.js";
export { readDataLocation } from "./data-location.js";
