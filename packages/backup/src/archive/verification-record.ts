import { encodeMetadata, type Metadata } from "../format/content.js";
import { seal } from "../format/envelope.js";
import { verificationName } from "../format/names.js";
import { type Archive, readObjectMetadata, unlessCorruptOrMissing } from "./objects.js";

/** The result of the last verification. The archive holds it, so that a verification needs no access to the cluster. */
export type VerificationRecord = Readonly<{
  timeMs: number;
  /** The first reason for which it has failed. */
  failure?: string | undefined;
  /**
   * For each cluster history (timeline) whose latest point cannot be restored from its newest database copy (base), the
   * name of that base.
   */
  basesToReplace: readonly string[];
}>;

type Content = Metadata & Readonly<{ verification: VerificationRecord }>;

/** @throws the store's error. */
export async function writeVerification({ store, key, signal }: Archive, verification: VerificationRecord) {
  // Every object begins with `Metadata`, whose required fields have no meaning here.
  const content: Content = { minLeaseTtlSeconds: 0, hashes: [], verification };
  await store.put(verificationName, seal(verificationName, [encodeMetadata(content)], key), signal);
}

/** @returns undefined if there is no readable record. @throws ArchiveError for a wrong key; the store's error. */
export async function readVerification(archive: Archive): Promise<VerificationRecord | undefined> {
  return ((await unlessCorruptOrMissing(readObjectMetadata(archive, verificationName))) as Content | undefined)
    ?.verification;
}
