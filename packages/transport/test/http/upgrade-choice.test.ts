import { Socket } from "node:net";
import { expect, it } from "vitest";
import { requestsUpgradedIf } from "../../src/http/upgrade-choice.js";

it.each([
  [false, true, false],
  [true, false, false],
  [true, true, true],
])("offered: %s, accepted: %s, upgraded: %s", (isOffered, isAccepted, isUpgraded) => {
  const Request = requestsUpgradedIf(() => isAccepted);
  expect(Object.assign(new Request(new Socket()), { upgrade: isOffered }).upgrade).toBe(isUpgraded);
});
