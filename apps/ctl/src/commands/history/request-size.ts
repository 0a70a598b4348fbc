import { ClientError } from "@quorate/client";

/** Whether a request or its response exceeded a limit on size or operations, so that a smaller batch may succeed. */
export function isTooLarge(error: unknown): boolean {
  if (!(error instanceof ClientError)) return false;
  if (error.code === "etcd/resource-exhausted") return /larger than max/.test(error.message);
  return error.code === "etcd/too-many-operations" || error.code === "etcd/request-too-large";
}
