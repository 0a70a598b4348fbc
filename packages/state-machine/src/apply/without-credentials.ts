import { varintLength } from "@quorate/common/internal";
import { AuthUserAddRequest, AuthUserChangePasswordRequest, InternalAuthenticateRequest } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { hashLoggedPassword } from "./apply-auth.js";
import { EntryField, viewEntry } from "../wire/entry-codec.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { decodeLeniently } from "../wire/normalize-message.js";

/**
 * Returns an entry that has the same effect on replay, but holds no token and no password. A login entry contains the
 * secret part of its token, and entries that etcd 3.4 must read contain plain passwords.
 */
export function withoutCredentials(entry: Entry): Entry {
  const { kind, data } = entry;
  if (kind !== "normal") return entry;
  const { field, start, end } = viewEntry(data);
  const request = requestWithoutCredentials(entry, field, data.subarray(start, end));
  if (request === undefined) return entry;
  const fieldStart = start - varintLength(end - start) - varintLength(field * 8 + 2);
  const message = new MessageBuilder().raw(data.subarray(0, fieldStart)).prefix(field, request.length).raw(request);
  return { ...entry, data: message.raw(data.subarray(end)).take() };
}

function requestWithoutCredentials(entry: Entry, field: number, bytes: Uint8Array): Uint8Array | undefined {
  if (field === EntryField.authenticate) {
    return InternalAuthenticateRequest.encode({ name: decodeLeniently(InternalAuthenticateRequest, bytes).name });
  }
  if (field !== EntryField.userAdd && field !== EntryField.userChangePassword) return undefined;
  const codec = field === EntryField.userAdd ? AuthUserAddRequest : AuthUserChangePasswordRequest;
  const request = decodeLeniently<AuthUserChangePasswordRequest>(codec, bytes);
  if (request.password === "") return undefined;
  const hashedPassword = request.hashedPassword || Buffer.from(hashLoggedPassword(request, entry)).toString("base64");
  return codec.encode({ ...request, password: "", hashedPassword });
}
