// Statuses for calls that violate the gRPC protocol or a limit. The messages are grpc-go's where it has one.
import { Code, type Status } from "./status.js";

export const severalRequests: Status = {
  code: Code.Internal,
  message: "cardinality violation: received multiple request messages for non-client-streaming RPC",
};
export const noRequest: Status = {
  code: Code.Internal,
  message: "cardinality violation: received no request message from non-client-streaming RPC",
};
export const truncatedMessage: Status = { code: Code.Internal, message: "unexpected EOF" };
export const tooMuchUnfinished: Status = {
  code: Code.ResourceExhausted,
  message: "grpc: too many bytes of unfinished messages",
};
export const tooMuchUnread: Status = {
  code: Code.ResourceExhausted,
  message: "grpc: too many bytes of unread messages",
};
export const stalledRequest: Status = {
  code: Code.ResourceExhausted,
  message: "grpc: the client stopped sending a message while others waited for memory",
};
export const deadlineExceeded: Status = { code: Code.DeadlineExceeded, message: "context deadline exceeded" };

/** A request message above the limit. */
export function messageTooLarge(length: number, max: number): Status {
  return { code: Code.ResourceExhausted, message: `grpc: received message larger than max (${length} vs. ${max})` };
}
