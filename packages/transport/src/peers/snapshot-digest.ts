import { createHash, type Hash } from "node:crypto";
import { crc32c } from "@node-rs/crc32";

/**
 * The digest guards against accidents, not against an attacker, so CRC-32C serves, at a fraction of the CPU time.
 * Releases up to 0.5.0 know only SHA-256.
 */
export type DigestKind = "sha256" | "crc32c";

/** The header with which a sender offers CRC-32C. The receiver's first frame says whether it accepts. */
export const crcOffer = ["quorate-snapshot-digest", "crc32c"] as const;

/** The digest of a snapshot's bytes so far. */
export interface SnapshotDigest {
  readonly kind: DigestKind;
  update(bytes: Uint8Array): void;
  copy(): SnapshotDigest;
  /** Finalizes the digest. It must not be updated afterwards. */
  digest(): Uint8Array;
}

export function createDigest(kind: DigestKind): SnapshotDigest {
  return kind === "sha256" ? sha256Digest(createHash("sha256")) : crcDigest(0);
}

function sha256Digest(hash: Hash): SnapshotDigest {
  return {
    kind: "sha256",
    update: (bytes) => void hash.update(bytes),
    copy: () => sha256Digest(hash.copy()),
    digest: () => hash.digest(),
  };
}

function crcDigest(initial: number): SnapshotDigest {
  let crc = initial;
  return {
    kind: "crc32c",
    update: (bytes) => {
      crc = crc32c(bytes, crc);
    },
    copy: () => crcDigest(crc),
    digest: () => Uint8Array.of(crc >>> 24, crc >>> 16, crc >>> 8, crc),
  };
}
