import { codecOf, type MessageCodec, services } from "@quorate/proto";
import { messageOf, type PlainMessage, plainOf } from "./plain.js";

/** How a call ended: with its decoded answer, or with code and text. */
export type MethodResponse = Readonly<{ ok: PlainMessage } | { error: Readonly<{ code: number; message: string }> }>;

const codecs = new Map<string, { request: MessageCodec<unknown>; response: MessageCodec<unknown> }>();

/** The path of a method like "KV/Put". */
export function pathOf(method: string): string {
  if (method.startsWith("Lock/")) return `/v3lockpb.${method}`;
  if (method.startsWith("Election/")) return `/v3electionpb.${method}`;
  return /^(Insight|Migration|Quota|Settings|Witness)\//.test(method)
    ? `/quoratepb.${method}`
    : `/etcdserverpb.${method}`;
}

/** The codecs of a method like "KV/Put". */
export function codecsOf(method: string): { request: MessageCodec<unknown>; response: MessageCodec<unknown> } {
  const known = codecs.get(method);
  if (known !== undefined) return known;
  const found = findCodecs(method);
  codecs.set(method, found);
  return found;
}

export function encodeRequest(method: string, request: PlainMessage): Uint8Array {
  return codecsOf(method).request.encode(messageOf(request) as object);
}

export function decodeResponse(method: string, message: Uint8Array): PlainMessage {
  return plainOf(codecsOf(method).response.decode(message)) as PlainMessage;
}

function findCodecs(method: string): { request: MessageCodec<unknown>; response: MessageCodec<unknown> } {
  const path = pathOf(method);
  for (const service of services.values()) {
    for (const known of service.methods) {
      if (known.path === path) return { request: codecOf(known.request), response: codecOf(known.response) };
    }
  }
  throw new Error(`no such method: ${method}`);
}
