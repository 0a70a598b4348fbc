import { CodedError } from "@quorate/common";

/** Why a file cannot be read, or an entry cannot be written. */
export type BoltFault =
  /** Neither meta page is valid. */
  | { code: "bolt/not-a-database"; reason: string }
  | { code: "bolt/newer-version"; version: number; supported: number }
  /** The file is shorter than its meta page says. */
  | { code: "bolt/truncated"; foundBytes: number; expectedBytes: number }
  | { code: "bolt/corrupt"; page: number; reason: string }
  /** An entry is too large, has an empty key or is out of order. */
  | { code: "bolt/bad-entry"; reason: string };

/** The error class of this package. Errors of the file system are not wrapped. */
export class BoltError extends CodedError<BoltFault> {
  constructor(fault: BoltFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

export function corrupt(page: number, reason: string): BoltError {
  return new BoltError({ code: "bolt/corrupt", page, reason });
}

function describe(fault: BoltFault): string {
  switch (fault.code) {
    case "bolt/not-a-database":
      return `the file is not a bbolt database: ${fault.reason}`;
    case "bolt/newer-version":
      return `the file has version ${fault.version}, and this release reads version ${fault.supported}`;
    case "bolt/truncated":
      return `the file has ${fault.foundBytes} of ${fault.expectedBytes} bytes`;
    case "bolt/corrupt":
      return `page ${fault.page} is corrupt: ${fault.reason}`;
    case "bolt/bad-entry":
      return `an entry cannot be written: ${fault.reason}`;
  }
}
