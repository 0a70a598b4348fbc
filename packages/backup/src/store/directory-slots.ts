// Limits the concurrent system calls of directory stores for each mount. A call on a hung network share blocks its
// thread, so the limit keeps such a share from taking many threads or delaying other stores.
import { readFileSync } from "node:fs";
import { CallSlots } from "./call-slots.js";
import type { StorePurpose } from "./object-store.js";

/** The number of slots, which is that of concurrent calls, by what the store is used for. */
const callsMax = { backup: 2, witness: 1 };
const mountsAgeMaxMs = 1000;
const slowCallMs = 250;
const networkFileSystemTypes = /^(nfs4?|cifs|smb3|fuse.*|ceph|9p|virtiofs|lustre)$/;

export type Mount = Readonly<{ id: string; path: string; isNetworkShare: boolean }>;

/** Runs a call once a slot is free. */
export type RunInSlot = <T>(call: () => Promise<T>, signal?: AbortSignal) => Promise<T>;

/** `calls` counts the calls that run or wait for a slot. */
type SharedSlots = { slots: CallSlots; calls: number; directory: string; mount: Mount | undefined };

export class DirectorySlots {
  readonly #readMountinfo: () => string;
  readonly #inUse = new Map<string, SharedSlots>();
  #mounts: readonly Mount[] = [];
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(readMountinfo: () => string) {
    this.#readMountinfo = readMountinfo;
  }

  /**
   * The slots for one operation. All directories of a network share use the same slots. A new mount at the same path
   * gets new ones, because calls may hang forever in the mount that it replaced.
   */
  of(directory: string, purpose: StorePurpose): RunInSlot {
    if (performance.now() - this.#readAtMs >= mountsAgeMaxMs) this.#readMounts();
    const mount = mountOf(directory, this.#mounts);
    const key = [purpose, mount?.id, mount?.isNetworkShare === true ? "" : directory].join(" ");
    return async (call, signal) => {
      const shared = this.#inUse.get(key) ?? { slots: new CallSlots(callsMax[purpose]), calls: 0, directory, mount };
      this.#inUse.set(key, shared);
      shared.calls++;
      try {
        return await shared.slots.run(() => this.#refreshMountsIfSlow(call), signal);
      } finally {
        if (--shared.calls === 0 && this.#inUse.get(key) === shared) this.#inUse.delete(key);
      }
    };
  }

  /** A call may hang in a new mount, which can be detached again before the next operation would notice it. */
  async #refreshMountsIfSlow<T>(call: () => Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#readMounts(), slowCallMs).unref();
    try {
      return await call();
    } finally {
      clearTimeout(timer);
    }
  }

  #readMounts(): void {
    this.#readAtMs = performance.now();
    try {
      this.#mounts = parseMounts(this.#readMountinfo());
    } catch {
      return; // On other systems each directory keeps its slots.
    }
    // Forgets the slots of each directory whose mount has changed. Their calls may hang in a mount that appeared after
    // the previous reading, and must not block calls to the mount beneath it.
    for (const [key, { directory, mount }] of this.#inUse)
      if (mountOf(directory, this.#mounts)?.id !== mount?.id) this.#inUse.delete(key);
  }
}

/** The slots of this process. The kernel lists its mounts without asking any file system. */
export const directorySlots: DirectorySlots = new DirectorySlots(() => readFileSync("/proc/self/mountinfo", "utf8"));

/** Parses Linux's `mountinfo`. */
export function parseMounts(text: string): Mount[] {
  return [...text.matchAll(/^(\d+) \S+ \S+ \S+ (\S+) .*? - (\S+)/gm)].map(([, id = "", path = "", type = ""]) => ({
    id,
    path: path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))),
    isNetworkShare: networkFileSystemTypes.test(type),
  }));
}

/**
 * Finds the mount by path alone, because following a link could hang. Of two mounts at one path, the later one wins.
 */
export function mountOf(directory: string, mounts: readonly Mount[]): Mount | undefined {
  return mounts
    .filter(({ path }) => path === "/" || `${directory}/`.startsWith(`${path}/`))
    .sort((a, b) => a.path.length - b.path.length)
    .at(-1);
}
