export type { WitnessReport } from "./claim-keeper.js";
export { witnessStoreIn } from "./object-store.js";
export { fromJson, toJson } from "./read-back.js";
export { WitnessClient } from "./witness-client.js";
