// Damage that an operator has accepted no longer fails a verification. Each acceptance is an empty object whose name
// identifies the damaged object and the extent of the loss, so that any further loss fails again.
import { createHash } from "node:crypto";
import type { Timeline } from "../archive/catalog.js";
import { nameOf } from "../archive/lineage.js";
import { acceptanceName } from "../format/names.js";
import type { Problem } from "./problem.js";

/** The name of the object that records the acceptance of a problem. */
export function acceptanceOf(timeline: Timeline, { error: { fault }, lastGood, lossEndIndex }: Problem): string {
  const subject = "object" in fault ? fault.object : "index" in fault ? fault.index : "";
  // Of several missing objects in a row, only the last is named. Any other damaged object is where its loss begins.
  const start = fault.code === "archive/missing" ? lastGood?.index : undefined;
  const digest = createHash("sha256").update(`${fault.code} ${subject} ${start ?? ""} ${lossEndIndex ?? ""}`);
  return acceptanceName(nameOf(timeline), digest.digest("hex").slice(0, 32));
}
