import { type ConditionalStore, StoreError } from "@quorate/backup";
import type { WitnessStore } from "../contract/witness-store.js";

const objectBytesMax = 4096;

/** Adapts a bucket or a shared directory to the port of the witness. */
export function witnessStoreIn(store: ConditionalStore): WitnessStore {
  return {
    async read(name, signal) {
      let bytes = Buffer.alloc(0);
      try {
        for await (const chunk of store.get(name, signal)) {
          if (bytes.length + chunk.length > objectBytesMax) {
            throw new Error(`object ${name} is too large for a witness: it has more than ${objectBytesMax} bytes`);
          }
          bytes = Buffer.concat([bytes, chunk]);
        }
        return bytes;
      } catch (error) {
        if (error instanceof StoreError && error.fault.code === "store/not-found") return undefined;
        throw error;
      }
    },
    create: store.create.bind(store),
    replace: (name, bytes, signal) => store.put(name, bytes, signal),
    identify: store.identify.bind(store),
    close: () => store.close?.(),
  };
}
