export { readConfChange, stampConfChange } from "./conf-change-id.js";
export { type ApiThreadSlot, RequestIds } from "./request-ids.js";
