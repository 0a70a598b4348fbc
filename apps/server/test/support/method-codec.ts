import type { FakeUnary } from "@quorate/api/test/fake-call";
import { type MethodResponse, decodeResponse } from "@quorate/state-machine/model/method-codec";

export { type MethodResponse, decodeResponse, encodeRequest, pathOf } from "@quorate/state-machine/model/method-codec";

/** How a unary call ended. */
export function responseOf(method: string, call: FakeUnary): MethodResponse {
  const { status } = call;
  if (status === undefined) throw new Error(`${method} was not answered`);
  if (call.ends !== 1) throw new Error(`${method} was ended ${call.ends} times`);
  if (status.code !== 0) return { error: { code: status.code, message: status.message } };
  return { ok: decodeResponse(method, call.message as Uint8Array) };
}
