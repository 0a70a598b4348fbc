import { assert, CodedError, compareBytes, type Revision } from "@quorate/common";

class StoreError extends CodedError<{ code: "store/future"; requested: Revision }> {}

assert(compareBytes(new Uint8Array([1]), new Uint8Array([2])) < 0, "bytes are ordered");
try {
  throw new StoreError({ code: "store/future", requested: 7 as Revision });
} catch (error) {
  if (error instanceof StoreError) console.log(error.fault.code, error.fault.requested);
}
