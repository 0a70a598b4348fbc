import { type ErrorDetail, publicError } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import type { Front } from "./front.js";

function fail(call: StreamCall, fault: ErrorDetail): void {
  const { status, message } = publicError(fault);
  call.fail({ code: status, message });
}

/**
 * Serves a server-streaming call with chunks that the core produces one at a time. The next chunk is pulled only when
 * the socket's buffer has space, so a slow client holds one chunk in memory and not the whole response.
 * @param ask sends the request to the core, under the given request ID.
 */
function open(front: Front, call: StreamCall, ask: (serial: number) => void): void {
  const serial = front.expectChunks({
    chunk: (parts, last) => {
      if (call.isOver) return;
      const hasRoom = call.sendParts(parts);
      if (last) call.end();
      else if (hasRoom) front.link.send({ kind: "pull", serial });
      else call.onDrain(() => front.link.send({ kind: "pull", serial }));
    },
    fail: (fault) => {
      if (!call.isOver) fail(call, fault);
    },
  });
  front.failover.streams.join(call, (fault) => {
    front.forgetChunks(serial);
    fail(call, fault);
  });
  call.onCancel(() => front.forgetChunks(serial));
  ask(serial);
}

/** Helpers for server-streaming calls. */
export const streamChunks = { open, fail };
