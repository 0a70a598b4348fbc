import type { HttpCall } from "@quorate/transport/internal";
import { describe, expect, it } from "vitest";
import { BodyBudget, UnaryBodyReader } from "../../src/gateway/request-body.js";

describe("UnaryBodyReader", () => {
  it("pauses interleaved HTTP/1.1 bodies instead of refusing them when they exceed the budget together", () => {
    const chunk = new Uint8Array(20_000);
    const budget = new BodyBudget({ bytesMax: 500_000, totalMax: 8_000_000 });
    const outcomes: (number | string)[] = [];
    const uploads = Array.from({ length: 100 }, () => {
      const upload = { chunksLeft: 20, isPaused: false };
      const http = {
        info: { protocol: "HTTP/1.1" },
        resumeBody: () => (upload.isPaused = false),
      } as unknown as HttpCall;
      const body = new UnaryBodyReader(
        http,
        budget,
        ({ length }) => outcomes.push(length),
        ({ message }) => outcomes.push(message),
      );
      return { upload, body };
    });
    for (let hasMoved = true; hasMoved;) {
      hasMoved = false;
      for (const { upload, body } of uploads) {
        if (upload.isPaused || upload.chunksLeft < 0) continue;
        hasMoved = true;
        if (upload.chunksLeft-- === 0) body.end();
        else upload.isPaused = !body.chunk(chunk);
      }
    }
    expect([outcomes, budget.held]).toEqual([Array(100).fill(400_000), 0]);
  });
});
