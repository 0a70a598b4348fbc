// In JavaScript, because a compiler would refuse these calls.
import { expect, it } from "vitest";
import { createLogger } from "../src/index.js";

it("names the wrong option of a logger", () => {
  expect(() => createLogger()).toThrow("options must be an object");
  expect(() => createLogger({ level: "verbose", outputs: ["stderr"] })).toThrow("options.level must be one of");
  expect(() => createLogger({ level: "info", outputs: "stderr" })).toThrow("options.outputs must be a list");
});
