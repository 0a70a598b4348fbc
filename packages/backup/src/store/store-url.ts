import { fileURLToPath } from "node:url";
import type { StorePurpose } from "./object-store.js";
import { StoreError } from "./store-error.js";

export type StoreLocation =
  | Readonly<{ kind: "directory"; path: string }>
  /** `prefix` is empty or ends with a slash. */
  | Readonly<{ kind: "s3"; bucket: string; prefix: string }>;

const useVariables = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use another credential source of the AWS SDK";

const refuse = (reason: string): StoreError => new StoreError({ code: "store/bad-url", reason });

/** @throws StoreError "store/bad-url". Its message never quotes the URL, which may contain credentials. */
export function parseStoreUrl(text: string, purpose: StorePurpose = "backup"): StoreLocation {
  const [, scheme, rest = ""] = /^(s3|file):\/\/(.*)$/is.exec(text) ?? [];
  if (scheme === undefined) throw refuse(`the ${purpose} URL must be s3://bucket/prefix or file:///absolute/path`);
  if (/[?#]/.test(rest)) throw refuse(`the ${purpose} URL must not have a query or a fragment`);
  if (scheme.toLowerCase() === "file") {
    if (!/^(localhost)?\/./.test(rest)) throw refuse("a file URL needs an absolute path: file:///absolute/path");
    try {
      return { kind: "directory", path: fileURLToPath(text).replace(/(?<=.)\/+$/, "") };
    } catch {
      throw refuse("the path of the file URL is not valid; write a percent sign as %25");
    }
  }
  if (/^[^/]*@|^[^/]*:.*@/s.test(rest))
    throw refuse(`the ${purpose} URL must not contain credentials: ${useVariables}`);
  const [bucket = "", ...path] = rest.split("/");
  if (!/^[\w][\w.-]*$/.test(bucket)) {
    throw refuse("an S3 URL must begin with a bucket name: s3://bucket/prefix (the endpoint is a separate setting)");
  }
  const parts = path.filter((part) => part !== "");
  if (parts.some((part) => part === "." || part === "..")) throw refuse('an S3 prefix must not contain "." or ".."');
  return { kind: "s3", bucket, prefix: parts.map((part) => `${part}/`).join("") };
}

/** @throws StoreError "store/bad-url". */
export function parseS3Endpoint(text: string): string {
  if (text.includes("@")) throw refuse(`the S3 endpoint must not contain credentials: ${useVariables}`);
  if (!/^https?:\/\/[^?#]+$/i.test(text) || !URL.canParse(text)) {
    throw refuse("the S3 endpoint must be a URL such as https://s3.example.com:9000, without a query");
  }
  return text;
}
