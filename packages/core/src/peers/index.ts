export { Capabilities } from "./capabilities.js";
export { isCertificateError } from "./certificate-error.js";
export type { DirectReceiver, DirectRoute } from "./direct-route.js";
export { compareHashes, type HistoryHash, ownHash, type PeerHash, peerHashes } from "./history-hash.js";
export { decodeBatchHeader, decodeBatchMessages, unwrapReport } from "./message-batch.js";
export { isUnsupportedRelease } from "./old-peers.js";
export { OtherMembers } from "./other-members.js";
export { PeerMessenger } from "./peer-messenger.js";
export { encodePeerRequest, PeerRequestKind, PeerRequests, unknownRequestMessage } from "./peer-requests.js";
