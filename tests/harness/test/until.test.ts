import { describe, expect, it } from "vitest";
import { eventually, until } from "../src/index.js";

/** A check that returns these values in turn, and throws those that are errors. */
function responding(...responses: unknown[]): () => unknown {
  return () => {
    const response = responses.shift();
    if (response instanceof Error) throw response;
    return response;
  };
}

describe("until", () => {
  it.each([0, "", null, true])("waits through undefined, false and errors, and returns %j", async (value) => {
    expect(await until("it", responding(undefined, false, new Error("early"), value), { everyMs: 1 })).toBe(value);
  });

  it("names its subject and the last error at the timeout", async () => {
    const cause = new Error("refused");
    await expect(until(() => "a leader", responding(cause), { withinMs: 20, everyMs: 1 })).rejects.toMatchObject({
      message: "timed out after 20 ms waiting for a leader: refused",
      cause,
    });
  });

  it("ends at the first error with failsOnError", async () => {
    const error = new Error("broken");
    await expect(until("it", responding(false, error, true), { everyMs: 1, failsOnError: true })).rejects.toBe(error);
  });
});

describe("eventually", () => {
  it.each([undefined, false])("returns %s once the check does not throw", async (value) => {
    expect(await eventually(responding(new Error("early"), value, "late"), { everyMs: 1 })).toBe(value);
  });

  it("reports the assertion that keeps failing", async () => {
    await expect(eventually(() => expect(1).toBe(2), { withinMs: 5, everyMs: 1 })).rejects.toThrow(
      "expected 1 to be 2",
    );
  });
});
