// The reference model, for the tests that run it against a whole member.
export { Model } from "./model.js";
export { isReadOnly, type TxnRequest } from "./model-txn.js";
export { histories, type Operation, type RelativeRevision, streamCount, type Write } from "./operations.js";
