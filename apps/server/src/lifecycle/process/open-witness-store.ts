import { openObjectStore } from "@quorate/backup";
import type { S3Settings } from "../../features/backup/backup-settings.js";
import type { WitnessStore } from "../../core/contract/witness-store.js";
import { witnessStoreIn } from "../../core/witness/object-store.js";

/** @throws StoreError "store/bad-url". */
export function openWitnessStore(url: string, s3: S3Settings): WitnessStore {
  return witnessStoreIn(openObjectStore(url, { ...s3, purpose: "witness" }));
}
