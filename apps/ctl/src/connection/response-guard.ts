// A command that runs in a member's container shares its memory limit, and decoding a large response could get the
// member killed. The guard estimates the memory that a response will need, before it is decoded.
import { rpcs, streamRpcs } from "@quorate/client";
import { messages, services } from "@quorate/proto";
import { memoryCheck, availableMemoryBytes } from "../cli/shared-container.js";
import type { ProcessIo } from "../process-io.js";
import type { ResponseGuard } from "./transport-options.js";
import { wireFields } from "./wire-fields.js";

/** The estimated heap bytes for each decoded field, including the objects that are derived from it. */
const fieldBytes = 120;
/** The client library and the command each convert the events of a watch. */
const watchCopies = 3;
/** The protobuf format encodes the message again, in a buffer that grows. */
const encodedCopies = 3;
/** Responses up to this size are accepted without an estimate. */
const uncheckedBytesMax = 32 * 1024;

/** @returns undefined unless this process shares a memory limit with a member. */
export function responseGuard(io: ProcessIo): ResponseGuard | undefined {
  if (!Number.isFinite(availableMemoryBytes(io))) return undefined;
  return {
    received: memoryCheck(io),
    fits(path, message) {
      // `get` decodes one pair at a time, and other commands read ranges in pages.
      if (message.length <= uncheckedBytesMax || path === rpcs.range.path || path === streamRpcs.rangeStream.path)
        return true;
      const method = services.get(path.split("/")[1] ?? "")?.methods.find((one) => one.path === path);
      const fields = countFields(method?.response ?? "", message) * (method?.name === "Watch" ? watchCopies : 1);
      const copies = method?.name === "Snapshot" ? 0 : encodedCopies;
      return fields * fieldBytes + copies * message.length <= availableMemoryBytes(io);
    },
  };
}

function countFields(type: string, bytes: Uint8Array, depth = 0): number {
  const fields = messages.get(type)?.fields ?? [];
  let count = 0;
  for (const { number, contentStart, end } of wireFields(bytes)) {
    const field = fields.find((one) => one.number === number);
    count += 1;
    // The command line sends no nested transactions, so its responses are shallow.
    if (field?.kind === "message" && depth < 8)
      count += countFields(field.type, bytes.subarray(contentStart, end), depth + 1);
  }
  return count;
}
