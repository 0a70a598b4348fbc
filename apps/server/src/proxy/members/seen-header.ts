import { ProtoError, ResponseHeader } from "@quorate/proto";

const headerTag = 0x0a;

/** The response header with the highest revision that any member has sent to this proxy. */
export class SeenHeader {
  #header: ResponseHeader = ResponseHeader.create();

  get current(): ResponseHeader {
    return this.#header;
  }

  get revision(): bigint {
    return this.#header.revision;
  }

  note(header: ResponseHeader | undefined): void {
    if (header !== undefined && header.revision >= this.#header.revision) this.#header = header;
  }

  /** Records the header of an encoded response. @returns its revision, or 0 without a header. */
  noteAnswer(answer: Uint8Array): bigint {
    const header = headerOf(answer);
    this.note(header);
    return header?.revision ?? 0n;
  }
}

/** All of etcd's responses begin with their header, as field 1. */
function headerOf(answer: Uint8Array): ResponseHeader | undefined {
  const length = answer[1] ?? 0;
  if (answer[0] !== headerTag || length >= 0x80 || length + 2 > answer.length) return undefined;
  try {
    return ResponseHeader.decode(answer, 2, 2 + length);
  } catch (error) {
    if (error instanceof ProtoError) return undefined; // Field 1 of this response is not a header.
    throw error;
  }
}
