import type { BackupSettings, S3Settings } from "@quorate/features/backup";
import type { SettingName, Settings } from "./settings.js";

export function backupSettings(
  settings: Settings,
  isGiven: (name: SettingName) => boolean,
): BackupSettings | undefined {
  if (settings["backup-url"] === "") return undefined;
  return {
    url: settings["backup-url"],
    lagMaxMs: settings["backup-max-lag"],
    baseEveryMs: settings["backup-base-interval"],
    retention: retentionOf(settings, isGiven),
    keyFile: settings["backup-key-file"] || undefined,
    s3: s3Settings(settings),
  };
}

export function retentionOf(settings: Settings, isGiven: (name: SettingName) => boolean): BackupSettings["retention"] {
  return {
    ageMs: settings["backup-retention-age"],
    count: settings["backup-retention-count"],
    days: settings["backup-retention-days"],
    defaulted: [
      ...(isGiven("backup-retention-age") ? [] : (["ageMs"] as const)),
      ...(isGiven("backup-retention-days") ? [] : (["days"] as const)),
    ],
  };
}

export function s3Settings(settings: Settings): S3Settings {
  const addressing = settings["backup-s3-addressing"];
  const sse = settings["backup-s3-sse"];
  return {
    endpoint: settings["backup-s3-endpoint"] || undefined,
    region: settings["backup-s3-region"] || undefined,
    usesPathStyle: addressing === "path" || addressing === "virtual" ? addressing === "path" : undefined,
    serverSideEncryption: sse === "AES256" || sse === "aws:kms" ? sse : undefined,
    kmsKeyId: settings["backup-s3-sse-kms-key-id"] || undefined,
    witnessEndpoint: settings["witness-s3-endpoint"] || undefined,
  };
}

export function findBackupProblem(settings: Settings): string | undefined {
  const witnessEndpoint = settings["witness-s3-endpoint"];
  if (!["auto", "path", "virtual"].includes(settings["backup-s3-addressing"])) {
    return "--backup-s3-addressing must be auto, path or virtual";
  }
  if (!["none", "AES256", "aws:kms"].includes(settings["backup-s3-sse"])) {
    return "--backup-s3-sse must be none, AES256 or aws:kms";
  }
  if (settings["backup-s3-sse-kms-key-id"] !== "" && settings["backup-s3-sse"] !== "aws:kms") {
    return "--backup-s3-sse-kms-key-id requires --backup-s3-sse=aws:kms";
  }
  if (witnessEndpoint !== "" && !(/^https?:\/\/[^?#@]+$/i.test(witnessEndpoint) && URL.canParse(witnessEndpoint))) {
    return "--witness-s3-endpoint must be a URL such as https://s3.example.com:9000, without credentials or a query";
  }
  if (settings["backup-url"] === "") {
    return settings["backup-key-file"] === "" ? undefined : "--backup-key-file requires --backup-url";
  }
  if (settings["backup-max-lag"] < 100) return "--backup-max-lag must be at least 100ms";
  if (settings["backup-base-interval"] < 1000) return "--backup-base-interval must be at least 1s";
  return findRetentionProblem(settings);
}

export function findRetentionProblem(settings: Settings): string | undefined {
  if (settings["backup-retention-age"] < 0) return "--backup-retention-age must not be negative";
  if (settings["backup-retention-age"] > 0 && settings["backup-retention-age"] < 1000) {
    return "--backup-retention-age must be at least 1s, or 0 for no limit";
  }
  return undefined;
}
