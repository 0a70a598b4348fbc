import type { Feature } from "../../core/contract/feature.js";
import { routesOf } from "../../core/contract/rpc.js";
import { type AttachKernel, AttachWitness } from "./attach.js";
import { witnessRpcs } from "./rpcs.js";

/** What an operator does with a witness. The claims themselves are the kernel's, in `core/witness`. */
export function openWitnessFeature(kernel: AttachKernel): Feature<keyof typeof witnessRpcs> {
  const attach = new AttachWitness(kernel);
  return {
    routes: routesOf(witnessRpcs, {
      add: (call) => attach.add(call),
      remove: (call) => attach.remove(call),
    }),
    start: () => {},
  };
}
