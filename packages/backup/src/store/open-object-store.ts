import { checkType } from "@quorate/common";
import { DirectoryStore } from "./directory-store.js";
import type { ConditionalStore, StorePurpose } from "./object-store.js";
import type { S3Options } from "./s3-clients.js";
import { S3Store } from "./s3-store.js";
import { parseS3Endpoint, parseStoreUrl } from "./store-url.js";

/**
 * Selects the adapter for `s3://bucket/prefix` or `file:///path`. Nothing is contacted or created yet.
 * @throws StoreError "store/bad-url".
 */
export function openObjectStore(
  url: string,
  options: S3Options & Readonly<{ purpose?: StorePurpose }> = {},
): ConditionalStore {
  checkType(url, "url", "string");
  const location = parseStoreUrl(url, options.purpose);
  if (location.kind === "directory") return new DirectoryStore(location.path, options.purpose ?? "backup");
  if (options.endpoint !== undefined) parseS3Endpoint(options.endpoint);
  return new S3Store(location, options);
}
