import { ProtoError } from "@quorate/proto";
import { publicErrors } from "@quorate/state-machine";
import type { Status } from "@quorate/transport";

const { status: code, message } = publicErrors["server/malformed-request"];

type Decoder<T> = { decode(bytes: Uint8Array): T };

/** Reads a message that others have written. @returns undefined when it is none. */
export function decodeIfSound<T>(codec: Decoder<T>, bytes: Uint8Array): T | undefined {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}

/** Reads a message of a client. @returns undefined when it is none, after `refuse` has been told so. */
export function decodeOr<T>(codec: Decoder<T>, bytes: Uint8Array, refuse: (status: Status) => void): T | undefined {
  const decoded = decodeIfSound(codec, bytes);
  if (decoded === undefined) refuse({ code, message });
  return decoded;
}
