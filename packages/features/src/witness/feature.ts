import { type Feature, routesOf, unaryHandler } from "@quorate/core/contract";
import { WitnessStatusResponse } from "@quorate/proto";
import { type AttachCore, WitnessMembership } from "./attach.js";
import { witnessRpcs } from "./rpcs.js";
import { type StatusCore, WitnessStatus } from "./status.js";

/**
 * The RPCs that add, remove and inspect a witness, the object store that lets one of two voters continue alone. The
 * protocol itself is in `core/witness`.
 */
export function openWitnessFeature(
  core: AttachCore & StatusCore,
): Feature<keyof typeof witnessRpcs> & Readonly<{ status: WitnessStatus }> {
  const status = new WitnessStatus(core);
  // Adds and removes the witness.
  const attach = new WitnessMembership(core, status);
  return {
    status,
    routes: routesOf(witnessRpcs, {
      add: (call) => attach.add(call),
      remove: (call) => attach.remove(call),
      status: (call) => {
        core.requests.waits?.begin(call.serial, "core.wait-witness");
        unaryHandler(core, WitnessStatusResponse, async () => ({ response: await status.check() }))(call);
      },
    }),
    start: () => {},
  };
}
