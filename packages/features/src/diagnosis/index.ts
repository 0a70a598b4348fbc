export { analyzeCluster } from "./diagnose.js";
export { findExpiringCertificates, selectExpiring } from "./expiring-certificates.js";
export { findProblems } from "./find-problems.js";
export { type EndedRequest, RetainedRequests } from "./retained-requests.js";
export { decodeBlocks } from "./revision-metadata-blocks.js";
export { RevisionMetadataStore } from "./revision-metadata-store.js";
export { RevisionMetadataTable } from "./revision-metadata.js";
