import { createHash } from "node:crypto";
import { SnapshotRequest, SnapshotResponse } from "@quorate/proto";
import type { StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { streamPaths } from "../rpc.js";
import { readStream } from "../server-stream.js";

/** A chunk of a snapshot. */
export type SnapshotChunk = {
  readonly bytes: Uint8Array;
  /** The bytes of the database that follow this chunk. */
  readonly remainingBytes: bigint;
  /** Storage version of the member; empty if it says none. */
  readonly version: string;
  /** The last chunk is the 32-byte SHA-256 digest of all others, which etcd's tools expect at the end of the file. */
  readonly isDigest: boolean;
};

const digestBytes = 32;

/**
 * Streams a member's database, followed by its digest. Concatenated, the chunks are the file that `etcdctl snapshot
 * save` writes.
 * @throws ClientError "client/snapshot-damaged" if the stream ends early or the digest does not match.
 */
export async function* readSnapshot(
  caller: Caller,
  options: StreamOptions,
): AsyncGenerator<SnapshotChunk, void, undefined> {
  const message = SnapshotRequest.encode({});
  const hash = createHash("sha256");
  let isDataComplete = false;
  // The digest is the message after the one that reports no remaining bytes.
  for await (const bytes of readStream(caller, { path: streamPaths.snapshot, message, kind: "server" }, options)) {
    const { blob, remainingBytes, version } = SnapshotResponse.decode(bytes);
    if (isDataComplete) {
      checkDigest(hash.digest(), blob);
      yield { bytes: blob, remainingBytes, version, isDigest: true };
      return;
    }
    hash.update(blob);
    isDataComplete = remainingBytes === 0n;
    yield { bytes: blob, remainingBytes, version, isDigest: false };
  }
  throw corruptSnapshotError(isDataComplete ? "the digest is missing" : "the stream ended before all bytes had come");
}

function checkDigest(found: Uint8Array, expected: Uint8Array): void {
  if (expected.length !== digestBytes) throw corruptSnapshotError(`the digest has ${expected.length} bytes`);
  if (!found.every((byte, index) => byte === expected[index]))
    throw corruptSnapshotError("its SHA-256 digest does not match");
}

function corruptSnapshotError(why: string): ClientError {
  return new ClientError({
    code: "client/snapshot-damaged",
    message: `the snapshot cannot be used: ${why}`,
    method: streamPaths.snapshot,
  });
}
