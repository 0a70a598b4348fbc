import { crc32c } from "@quorate/common/internal/crc32c";

/**
 * The header with which a sender announces a CRC-32C digest. Every sender sets it, because a receiver of release 0.7.0
 * refuses a snapshot without it.
 */
export const crcDigestHeader = ["quorate-snapshot-digest", "crc32c"] as const;

/** The digest of a snapshot's bytes so far. It guards against accidents, not against an attacker, so CRC-32C serves. */
export class SnapshotDigest {
  #crc: number;

  constructor(crc = 0) {
    this.#crc = crc;
  }

  update(bytes: Uint8Array): void {
    this.#crc = crc32c(bytes, this.#crc);
  }

  copy(): SnapshotDigest {
    return new SnapshotDigest(this.#crc);
  }

  digest(): Uint8Array {
    return Uint8Array.of(this.#crc >>> 24, this.#crc >>> 16, this.#crc >>> 8, this.#crc);
  }
}
