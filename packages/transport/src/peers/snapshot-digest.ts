import { crc32c } from "@node-rs/crc32";

/** Every sender sets this header. Without it, a receiver of 0.6.0 would expect SHA-256. */
export const crcOffer = ["quorate-snapshot-digest", "crc32c"] as const;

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
