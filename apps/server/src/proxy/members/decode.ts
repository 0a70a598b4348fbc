import { ProtoError } from "@quorate/proto";
import { publicErrors } from "@quorate/state-machine";
import type { Status } from "@quorate/transport";

const { status: code, message } = publicErrors["server/malformed-request"];

type Decoder<T> = { decode(bytes: Uint8Array): T };

/** Decodes untrusted bytes. @returns undefined if they are malformed. */
export function tryDecode<T>(codec: Decoder<T>, bytes: Uint8Array): T | undefined {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}

/** Decodes a client's message. If it is malformed, calls `reject` with the error and returns undefined. */
export function decodeOrReject<T>(
  codec: Decoder<T>,
  bytes: Uint8Array,
  reject: (status: Status) => void,
): T | undefined {
  const decoded = tryDecode(codec, bytes);
  if (decoded === undefined) reject({ code, message });
  return decoded;
}
