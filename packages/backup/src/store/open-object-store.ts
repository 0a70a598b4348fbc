import { checkType } from "@quorate/common";
import { DirectoryStore } from "./directory-store.js";
import type { ObjectStore } from "./object-store.js";
import { type S3Options, S3Store } from "./s3-store.js";
import { parseS3Endpoint, parseStoreUrl } from "./store-url.js";

/**
 * Selects the adapter for `s3://bucket/prefix` or `file:///path`. Nothing is contacted or created yet.
 * @throws StoreError "store/bad-url".
 */
export function openObjectStore(url: string, options: S3Options = {}): ObjectStore {
  checkType(url, "url", "string");
  const location = parseStoreUrl(url);
  if (location.kind === "directory") return new DirectoryStore(location.path);
  if (options.endpoint !== undefined) parseS3Endpoint(options.endpoint);
  return new S3Store(location, options);
}
