import type { MemberFailure } from "./api.js";

export class MemberError extends Error implements MemberFailure {
  override readonly name = "MemberError";
  readonly code: MemberFailure["code"];

  constructor(code: MemberFailure["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
