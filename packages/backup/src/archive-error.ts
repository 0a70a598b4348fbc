import { CodedError } from "@quorate/common";

export type ArchiveFault =
  | { code: "archive/bad-key-file"; reason: string }
  | { code: "archive/key-needed"; object: string }
  | { code: "archive/wrong-key"; object: string }
  | { code: "archive/not-encrypted"; object: string }
  | { code: "archive/newer-format"; object: string; version: number }
  | { code: "archive/missing"; object: string }
  | { code: "archive/missing-entry"; timeline: string; index: number }
  | { code: "archive/missing-base"; timeline: string; index: number }
  | { code: "archive/unreadable"; object: string; reason: string }
  | { code: "archive/corrupt"; object: string; reason: string }
  | { code: "archive/other-cluster"; cluster: string; found: string }
  | { code: "archive/no-such-point"; reason: string };

/** A problem with the content of an archive. The message is a sentence for operators. */
export class ArchiveError extends CodedError<ArchiveFault> {
  constructor(fault: ArchiveFault, options?: ErrorOptions) {
    super(fault, options);
    this.message = describe(fault);
  }
}

export const corrupt = (object: string, reason: string, cause?: unknown): ArchiveError =>
  new ArchiveError({ code: "archive/corrupt", object, reason }, { cause });

function describe(fault: ArchiveFault): string {
  switch (fault.code) {
    case "archive/bad-key-file":
      return `the key file ${fault.reason}; create one with "openssl rand -hex 32"`;
    case "archive/key-needed":
      return `object ${fault.object} is encrypted, and no key file was given`;
    case "archive/wrong-key":
      return `wrong key: object ${fault.object} was encrypted with another key`;
    case "archive/not-encrypted":
      return `object ${fault.object} is not encrypted, but a key file was given; an archive has one key or none`;
    case "archive/newer-format":
      return `object ${fault.object} has archive format version ${fault.version}, which needs a newer release of Quorate`;
    case "archive/missing":
      return `object ${fault.object} is missing`;
    case "archive/missing-entry":
      return `the segment with entry ${fault.index} of timeline ${fault.timeline} has disappeared`;
    case "archive/missing-base":
      return `the base at entry ${fault.index} of timeline ${fault.timeline} has disappeared`;
    case "archive/unreadable":
      return `object ${fault.object} cannot be read: ${fault.reason}`;
    case "archive/corrupt":
      return `object ${fault.object} is corrupt: ${fault.reason}`;
    case "archive/other-cluster":
      return `the archive belongs to another cluster (${fault.found}; this is ${fault.cluster}): use another URL or prefix`;
    case "archive/no-such-point":
      return fault.reason;
  }
}
