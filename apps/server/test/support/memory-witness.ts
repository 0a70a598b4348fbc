import type { MemberId } from "@quorate/common";
import type { WitnessStore } from "../../src/core/contract/witness-store.js";

/** An object store in memory. */
export class MemoryWitness {
  readonly objects = new Map<string, Uint8Array>();
  /** The members that cannot reach it, and those that may only read. */
  readonly cutOff = new Set<MemberId>();
  readonly readOnly = new Set<MemberId>();
  overwrites = false;
  reads = 0;
  /** Precedes each creation. */
  delay = (): Promise<void> => Promise.resolve();

  /** The members that each record names, oldest first. */
  get records(): string[] {
    return [...this.objects]
      .filter(([name]) => name.endsWith(".json"))
      .map(([, bytes]) => (JSON.parse(Buffer.from(bytes).toString()) as { members: string[] }).members.join());
  }

  open(member: MemberId): WitnessStore {
    const check = (): void => {
      if (this.cutOff.has(member)) throw new Error("no route to the store");
    };
    return {
      read: async (name) => {
        check();
        this.reads++;
        return this.objects.get(name);
      },
      create: async (name, bytes) => {
        check();
        await this.delay();
        if (this.readOnly.has(member)) throw new Error("access was denied");
        if (this.objects.has(name) && !this.overwrites) return false;
        this.objects.set(name, bytes);
        return true;
      },
      close: () => {},
    };
  }
}
