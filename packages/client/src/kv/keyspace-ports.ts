import type { Caller } from "../caller.js";
import type { Leases } from "../lease/leases.js";
import type { WatchOptions } from "../watch/watch.js";
import type { WatchHub } from "../watch/watch-hub.js";

/** What a keyspace needs of its client. `hubFor` returns the stream that watches with these options share. */
export type KeyspacePorts = {
  readonly caller: Caller;
  readonly leases: Leases;
  readonly hubFor: (options: WatchOptions) => WatchHub;
};
