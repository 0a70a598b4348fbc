import type { Revision } from "@quorate/common";
import { WatchResponse } from "@quorate/proto";
import { expect, it } from "vitest";
import type { ResponseHeaders } from "../../src/contract/response-headers.js";
import { WatchResponseEncoder } from "../../src/watch/watch-response-encoder.js";

it.each([1n, 100_000n])("watch IDs from %s do not keep the responses between them in memory", (first) => {
  const replies = new WatchResponseEncoder({ atRevision: () => new Uint8Array(1000) } as unknown as ResponseHeaders);
  const buffers = new Set<ArrayBufferLike>();
  for (let id = first; id < first + 100n; id++) {
    const field = replies.idField(id);
    expect(WatchResponse.decode(field).watchId).toBe(id);
    buffers.add(field.buffer);
    for (let response = 0; response < 100; response++) replies.created(id, 1 as Revision);
  }
  expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThanOrEqual(1024);
});
