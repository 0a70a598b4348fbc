import { openObjectStore } from "@quorate/backup";
import type { WitnessStore } from "@quorate/core/contract";
import { witnessStoreIn } from "@quorate/core/witness";
import type { S3Settings } from "@quorate/features/backup";

/** @throws StoreError "store/bad-url". */
export function openWitnessStore(url: string, s3: S3Settings): WitnessStore {
  return witnessStoreIn(openObjectStore(url, { ...s3, purpose: "witness" }));
}
