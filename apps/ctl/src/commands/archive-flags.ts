import type { FlagTable } from "../cli/flag-table.js";

/** The flags of every command that reads an archive, the bucket or directory of a continuous backup. */
export const archiveReadFlags = {
  "key-file": { kind: "string", help: "file with the key of an encrypted archive" },
  "s3-addressing": {
    kind: "string",
    default: "auto",
    help: "where the bucket is named: path, virtual (in the host name) or auto",
  },
  "s3-endpoint": { kind: "string", help: "URL of an S3-compatible server (default: AWS, or AWS_ENDPOINT_URL)" },
  "s3-region": { kind: "string", help: "region of the bucket (default: from the AWS configuration)" },
  timeline: { kind: "string", help: "use only this timeline; see backup list" },
} as const satisfies FlagTable;
