import { TraceFlags } from "@opentelemetry/api";
import type { LogIndex, MemberId, Term } from "@quorate/common";
import { encodeMessage, type RaftMessage } from "@quorate/raft";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  decodeBatchMessages,
  decodeBatchHeader,
  encodeBoundSectionHeader,
  encodeBatchHeader,
  encodeSectionHeader,
  encodeTraces,
  isMalformedBatchError,
} from "../../src/peers/message-batch.js";

const sender = 2n as MemberId;
const head = { incarnation: 2 ** 47 + 5, to: 0, number: 300 };
const heartbeat: RaftMessage = { kind: "heartbeat", term: 3 as Term, commit: 9 as LogIndex, read: 1 };
const proposal: RaftMessage = { kind: "propose", entries: [{ kind: "normal", data: new Uint8Array([1, 2]) }] };

/** A frame of these messages, each with the member it began at. */
function buildFrame(messages: readonly (readonly [RaftMessage, MemberId?])[], ...rest: Uint8Array[]): Uint8Array {
  const parts = messages.flatMap(([message, from]) => {
    const bytes = encodeMessage(message);
    return [encodeSectionHeader(bytes.length, from), bytes];
  });
  return new Uint8Array(Buffer.concat([encodeBatchHeader(head), ...parts, ...rest]));
}

function open(frame: Uint8Array) {
  const { start, ...rest } = decodeBatchHeader(frame);
  return { head: rest.header, delivered: decodeBatchMessages(frame, start, sender) };
}

function faultOf(frame: Uint8Array): string {
  try {
    open(frame);
    return "none";
  } catch (error) {
    if (!isMalformedBatchError(error)) throw error;
    return error.message;
  }
}

describe("a frame", () => {
  it("carries its header and its messages, each with its original sender", () => {
    const other = 7n as MemberId;
    const frame = buildFrame([[heartbeat], [proposal, other], [heartbeat]]);
    expect(open(frame)).toEqual({
      head,
      delivered: [
        { from: sender, message: heartbeat, traces: undefined },
        { from: other, message: proposal, traces: undefined },
        { from: sender, message: heartbeat, traces: undefined },
      ],
    });
  });

  it.each([{}, { checkedAt: (2 ** 40) as LogIndex }, { isReturned: true as const }])(
    "carries the binding of a proposal: %j",
    (more) => {
      const [bytes, binding] = [encodeMessage(proposal), { onlyInTerm: 300 as Term, ...more }];
      const frame = buildFrame([], encodeBoundSectionHeader(bytes.length, binding), bytes);
      expect(open(frame).delivered[0]?.message).toEqual({ ...proposal, ...binding });
    },
  );

  it("carries the trace contexts of entries with their message", () => {
    const span = { traceId: "ab".repeat(16), spanId: "cd".repeat(8), traceFlags: TraceFlags.SAMPLED };
    const frame = buildFrame([[proposal]], encodeTraces(new Map([[0, span]])));
    expect(open(frame).delivered[0]?.traces?.get(0)).toEqual({ ...span, isRemote: true });
  });

  it("is rejected if it forwards a message that must come from its original sender", () => {
    expect(faultOf(buildFrame([[heartbeat, 7n as MemberId]]))).toContain("another member's name");
  });

  it("is rejected if it has a snapshot, traces without a message, or an unknown section", () => {
    const confState = { voters: [sender], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    const snapshot = { index: 1 as LogIndex, term: 1 as Term, confState, data: new Uint8Array(0) };
    expect(faultOf(buildFrame([[{ kind: "snapshot", term: 1 as Term, snapshot }]]))).toContain("snapshot");
    expect(faultOf(buildFrame([], encodeTraces(new Map())))).toContain("traces");
    expect(faultOf(buildFrame([[heartbeat]], new Uint8Array([9, 0])))).toContain("unknown section");
  });

  it("fails only with a typed error for arbitrary bytes", async () => {
    const good = buildFrame([[heartbeat], [proposal, 7n as MemberId]]);
    const corrupt = fc.tuple(fc.nat(good.length - 1), fc.nat(255)).map(([at, byte]) => {
      const bytes = good.slice();
      bytes[at] = byte;
      return bytes;
    });
    const cut = fc.nat(good.length).map((length) => good.subarray(0, length));
    await fc.assert(
      fc.property(fc.oneof(corrupt, cut, fc.uint8Array({ maxLength: 60 })), (bytes) => {
        faultOf(bytes); // throws what is no fault of the bytes
      }),
      { numRuns: 2000 },
    );
  });
});
