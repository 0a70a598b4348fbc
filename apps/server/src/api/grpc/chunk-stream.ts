import { type ErrorDetail, publicError } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import type { ApiLayer } from "./api-layer.js";

function fail(call: StreamCall, errorDetail: ErrorDetail): void {
  const { status, message } = publicError(errorDetail);
  call.fail({ code: status, message });
}

/**
 * Serves a server-streaming call with chunks that the core (the part of a member that runs Raft, apply and reads)
 * produces one at a time. The next chunk is pulled only when the socket's buffer has space, so a slow client holds one
 * chunk in memory and not the whole response.
 * @param sendRequest sends the request to the core, under the given request ID.
 */
function open(api: ApiLayer, call: StreamCall, sendRequest: (serial: number) => void): void {
  const serial = api.registerChunkReader({
    chunk: (parts, isLast) => {
      if (call.isOver) return;
      const isWritable = call.sendParts(parts);
      if (isLast) call.end();
      else if (isWritable) api.link.send({ kind: "pull", serial });
      else call.onDrain(() => api.link.send({ kind: "pull", serial }));
    },
    fail: (errorDetail) => {
      if (!call.isOver) fail(call, errorDetail);
    },
  });
  // Lets the member end this stream during an outage.
  api.failover.streams.track(call, (errorDetail) => {
    api.cancelChunkReader(serial);
    fail(call, errorDetail);
  });
  call.onCancel(() => api.cancelChunkReader(serial));
  sendRequest(serial);
}

/** Helpers for server-streaming calls. */
export const streamChunks = { open, fail };
