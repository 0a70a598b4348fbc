import { type Fault, publicError } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import type { ApiLayer } from "./api-layer.js";
import { SendSpan } from "./send-span.js";

function fail(call: StreamCall, fault: Fault): void {
  const { status, message } = publicError(fault);
  call.fail({ code: status, message });
}

/**
 * Serves a server-streaming call with chunks that the core (the part of a member that runs Raft, apply and reads)
 * produces one at a time. The next chunk is pulled only when the socket's buffer has space, so a slow client holds one
 * chunk in memory and not the whole response.
 * @param sendRequest sends the request to the core, under the given request ID.
 */
function open(api: ApiLayer, call: StreamCall, sendRequest: (serial: number) => void): void {
  let span: SendSpan | undefined;
  const endSpan = (): void => {
    span?.end();
    span = undefined;
  };
  const pull = (): void => {
    span?.resumed();
    api.link.send({ kind: "pull", serial });
  };
  const serial = api.registerChunkReader({
    chunk: (parts, isLast) => {
      if (call.isOver) return;
      span ??= SendSpan.start(api, call);
      const isWritable = call.sendParts(parts);
      if (isLast) {
        endSpan();
        call.end();
      } else if (isWritable) pull();
      else {
        span?.blocked();
        call.onDrain(pull);
      }
    },
    fail: (fault) => {
      endSpan();
      if (!call.isOver) fail(call, fault);
    },
  });
  // Lets the member end this stream during an outage.
  api.failover.streams.track(call, (fault) => {
    endSpan();
    api.cancelChunkReader(serial);
    fail(call, fault);
  });
  call.onCancel(() => {
    endSpan();
    api.cancelChunkReader(serial);
  });
  sendRequest(serial);
}

/** Helpers for server-streaming calls. */
export const streamChunks = { open, fail };
