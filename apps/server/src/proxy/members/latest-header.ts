import { ProtoError, ResponseHeader } from "@quorate/proto";

const headerTag = 0x0a;

/** The response header with the highest revision that any member has sent to this proxy. */
export class LatestHeader {
  #header: ResponseHeader = ResponseHeader.create();

  get current(): ResponseHeader {
    return this.#header;
  }

  get revision(): bigint {
    return this.#header.revision;
  }

  record(header: ResponseHeader | undefined): void {
    if (header !== undefined && header.revision >= this.#header.revision) this.#header = header;
  }

  /** Records the header of an encoded response. @returns its revision, or 0 without a header. */
  recordFromResponse(response: Uint8Array): bigint {
    const header = headerOf(response);
    this.record(header);
    return header?.revision ?? 0n;
  }
}

/** All of etcd's responses begin with their header, as field 1. */
function headerOf(response: Uint8Array): ResponseHeader | undefined {
  const length = response[1] ?? 0;
  if (response[0] !== headerTag || length >= 0x80 || length + 2 > response.length) return undefined;
  try {
    return ResponseHeader.decode(response, 2, 2 + length);
  } catch (error) {
    if (error instanceof ProtoError) return undefined; // Field 1 of this response is not a header.
    throw error;
  }
}
