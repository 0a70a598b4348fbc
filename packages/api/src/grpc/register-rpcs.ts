import type { Rpc } from "@quorate/core/contract";
import type { GrpcServices } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { callerOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type ApiLayer } from "./api-layer.js";

/**
 * Serves the RPCs of features, the parts of a member that build on Raft and apply. Each call is decoded here and
 * handled in the core's thread, under a request ID (`serial`).
 * The message is copied, because the transport reuses its memory while the request is queued.
 */
export function registerRpcs(services: GrpcServices, api: ApiLayer, rpcs: readonly Rpc[]): void {
  // `duration` says whether an RPC is a stream, a long call without the server's timeout, or an ordinary call.
  for (const { path, request: codec, duration, isAbandonable, metadataKey } of rpcs) {
    const send = (call: CallInfo, serial: number, request: unknown): void => {
      const metadata = metadataKey === undefined ? undefined : call.metadata.get(metadataKey);
      const trace = call.span?.spanContext();
      api.link.send({ kind: "rpc", serial, caller: callerOf(api, call), path, request, metadata, trace });
    };
    if (duration === "stream") {
      services.serverStream(path, (call, encodedRequest) => {
        const request = decodeRequest(call, codec, new Uint8Array(encodedRequest));
        if (request !== undefined) streamChunks.open(api, call, (serial) => send(call, serial, request));
      });
    } else {
      services.unary(path, (call, encodedRequest) => {
        const request = decodeRequest(call, codec, new Uint8Array(encodedRequest));
        if (request === undefined) return;
        const serial = duration === "long" ? api.registerWithoutTimeout(call) : api.register(call);
        // With the ID in its context, the request is dropped in the core when its client gives up.
        if (isAbandonable) call.context = { kind: "rpc", serial };
        send(call, serial, request);
      });
    }
  }
}
