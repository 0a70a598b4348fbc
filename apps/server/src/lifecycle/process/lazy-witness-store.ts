import type { WitnessStore } from "@quorate/core/contract";
import type { S3Settings } from "@quorate/features/backup";

/**
 * Opens the witness. Its code is loaded and its URL checked at the first call, so a member without a witness pays
 * nothing.
 */
export function lazyWitnessStores({ witnessEndpoint, ...s3 }: S3Settings): (url: string) => WitnessStore {
  return (url) => lazyWitnessStore(url, { ...s3, endpoint: witnessEndpoint ?? s3.endpoint });
}

export function lazyWitnessStore(url: string, s3: S3Settings): WitnessStore {
  let store: WitnessStore | undefined;
  let isClosed = false;
  const open = async (): Promise<WitnessStore> => {
    const { openWitnessStore } = await import("./open-witness-store.js");
    if (isClosed) throw new Error("the witness's store is closed");
    store ??= openWitnessStore(url, s3);
    return store;
  };
  return {
    read: async (name, signal) => (await open()).read(name, signal),
    create: async (name, bytes, signal) => (await open()).create(name, bytes, signal),
    replace: async (name, bytes, signal) => (await open()).replace(name, bytes, signal),
    identify: async (name, signal) => (await open()).identify(name, signal),
    close: () => {
      isClosed = true;
      store?.close();
    },
  };
}
