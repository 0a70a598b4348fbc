import { expect, it } from "vitest";
import { WarningBudget } from "../../../src/serving/connections/warning-budget.js";

it.each([
  { isThrottled: false, lines: 129 },
  { isThrottled: true, lines: 30 },
])("allows $lines lines in each backlog of 30 s (throttled: $isThrottled)", ({ isThrottled, lines }) => {
  const budget = new WarningBudget();
  for (const startMs of [0, 3_600_000]) {
    const times = Array.from({ length: 30_000 }, (_, ms) => startMs + ms);
    expect(times.filter((nowMs) => budget.take(nowMs, isThrottled))).toHaveLength(lines);
  }
});
