import { it } from "vitest";
import type { FindingKind } from "../../../../src/core/condition/finding.js";
import { realRemedies } from "./real-remedies.js";
import { simulatedRemedies } from "./simulated-remedies.js";

it.each(Object.entries({ ...simulatedRemedies, ...realRemedies }))(
  "the remedy of diagnose for %s works",
  (kind, test) => test(kind as FindingKind),
);
