import { ProtoError } from "@quorate/proto";
import { publicErrors } from "@quorate/state-machine";
import type { Status } from "@quorate/transport";

const { status: code, message } = publicErrors["server/malformed-request"];

type Decoder<T> = { decode(bytes: Uint8Array): T };

/** Decodes untrusted bytes. @returns undefined if they are malformed. */
export function decodeIfSound<T>(codec: Decoder<T>, bytes: Uint8Array): T | undefined {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}

/** Decodes a client's message. If it is malformed, calls `refuse` with the error and returns undefined. */
export function decodeOr<T>(codec: Decoder<T>, bytes: Uint8Array, refuse: (status: Status) => void): T | undefined {
  const decoded = decodeIfSound(codec, bytes);
  if (decoded === undefined) refuse({ code, message });
  return decoded;
}
