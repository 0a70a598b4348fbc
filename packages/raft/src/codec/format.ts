import type { EntryKind } from "../entry.js";

/** The format of everything this package writes. A reader refuses any other. */
export const formatVersion = 1;

/** A kind is encoded as its index in this list, so only append to it. */
export const entryKinds = ["normal", "conf-change", "conf-change-v2"] as const satisfies EntryKind[];
