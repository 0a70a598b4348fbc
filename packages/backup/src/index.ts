export type { ObjectInfo, ObjectStore } from "./store/object-store.js";
export { openObjectStore } from "./store/open-object-store.js";
export type { S3Options } from "./store/s3-store.js";
export { StoreError, type StoreFault } from "./store/store-error.js";
export { parseS3Endpoint, parseStoreUrl, type StoreLocation } from "./store/store-url.js";
