import { CodedError } from "@quorate/common";

export type StoreFault =
  | { code: "store/bad-url"; reason: string }
  | { code: "store/not-found"; name: string }
  | {
      code: "store/failed";
      operation: "write" | "read" | "list" | "delete";
      name: string;
      reason: string;
      /** The target works, but refuses to return this object: it is in a cold storage class, forbidden or unreadable. */
      isLasting?: true;
    };

/** Its message is meant for people. It has no `cause`, because the SDK's errors can contain credentials. */
export class StoreError extends CodedError<StoreFault> {
  constructor(fault: StoreFault) {
    super(fault);
    this.message = describe(fault);
  }
}

function describe(fault: StoreFault): string {
  switch (fault.code) {
    case "store/bad-url":
      return fault.reason;
    case "store/not-found":
      return `object ${fault.name} is missing`;
    case "store/failed":
      return `cannot ${fault.operation} ${fault.name}: ${fault.reason}`;
  }
}
