export { checkpointIntervalMinSeconds } from "./lease-log.js";
export { decodeLeasePayload, encodeLeasePayload, readSeconds, secondsToBytes } from "./lease-payload.js";
