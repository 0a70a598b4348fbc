import { StoreError } from "@quorate/backup";
import type { MemberId } from "@quorate/common";
import { isModelWrite, type ModelRequest, ModelStore, openModelStore } from "@quorate/tests-harness";
import type { WitnessStore } from "../../src/contract/witness-store.js";
import { witnessStoreIn } from "../../src/witness/object-store.js";

/** Its message is the reason alone, without the object's random name. */
class ShortError extends StoreError {
  override message = this.fault.code === "store/failed" ? this.fault.reason : "the object is missing";
}

let stores = 0;

/** The model store as a witness. The client of a request is the member. Setting `fault` replaces the three switches. */
export class MemoryWitness extends ModelStore {
  /** The members that cannot reach it, and those that may only read. */
  readonly cutOff = new Set<MemberId>();
  readonly readOnly = new Set<MemberId>();
  overwrites = false;
  reads = 0;
  /** Each costs a real store one more read request. */
  identifications = 0;
  marks: readonly string[] = [`store ${++stores}`];

  override fault: ModelStore["fault"] = (request: ModelRequest) => {
    if (request.operation === "get") this.reads++;
    if (this.cutOff.has(request.client as MemberId)) return "unreachable";
    if (this.readOnly.has(request.client as MemberId) && isModelWrite(request)) return "denied";
    return this.overwrites ? "overwrites" : undefined;
  };

  /** The members that each record names, oldest first. */
  get records(): string[] {
    return [...this.objects]
      .filter(([name]) => name.endsWith(".json"))
      .map(([, bytes]) => (JSON.parse(Buffer.from(bytes).toString()) as { members: string[] }).members.join());
  }

  open(member: MemberId): WitnessStore {
    const identify = async () => {
      this.identifications++;
      return this.marks;
    };
    return witnessStoreIn(Object.assign(openModelStore(this, ShortError, member), { identify }));
  }
}
