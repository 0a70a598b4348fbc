// Exports for the other packages of this repository. They can change in any release.
export { encodeConfChange, entryKindOf } from "./codec/conf-change-codec.js";
export { encodeEntryHeader, EntryEncoder } from "./codec/entry-encoder.js";
export { MessageEncoder } from "./codec/message-codec.js";
export { ascending, isMember, isVoter, membersOf } from "./conf-change.js";
export { entryBytes } from "./entry.js";
