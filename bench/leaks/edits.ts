// How the instrumented build differs from the real one. A history that is missing here looks like a leak until it is full.

type Edit = readonly [pattern: RegExp, replacement: string];

/** The bundler appends `$1` to names that several modules use. */
const constant = (name: string, value: string, small: number): Edit => [
  new RegExp(`(const ${name}(?:\\$\\d+)?) = ${value};`),
  `$1 = ${small};`,
];

const plant = (kind: string, place: RegExp): Edit => [place, `$& globalThis.planted?.leak("${kind}");`];

// The bundler inlines some constants, so those are edited where they are used.
export const edits: readonly Edit[] = [
  plant("requests", /received\(request\) \{(?=\s+this\.#countLatest)/),
  plant("connections", /this\.options\.scheduler\?\.accepted\?\.\(\);/),
  plant("elections", /#record\(leader, term, previous, knownReason\) \{/),

  // Claims in quick succession would otherwise delay each release by a minute.
  [/this\.#releaseDelayMs = [^;]*backoffFactorMax[^;]*;/, ""],

  // The load of the last 15 minutes, for `top`.
  constant("recentSeconds", "60", 0),
  constant("stepSeconds", "10", 1),
  [/this\.#second - 900 - stepSeconds/, "this.#second - 1"],
  // The slow, failed and traced requests of the last hour.
  constant("slowMax", "16", 1),
  [/requests\[15\]\.tookMs/, "requests[0].tookMs"],
  [/const retentionMs(\S*) = 36e5;(?=\s+const windowMs)/, "const retentionMs$1 = 0;"],
  [
    /(?<=methodRequests\.failed\.length > )2 \* failedMax\) methodRequests\.failed = methodRequests\.failed\.slice\(-300\)/,
    "1) methodRequests.failed.shift()",
  ],
  [
    /(?<=this\.#explicitlyTraced\.length > )2 \* explicitlyTracedMax\S*\) this\.#explicitlyTraced = this\.#explicitlyTraced\.slice\(-300\)/,
    "1) this.#explicitlyTraced.shift()",
  ],
  // The spans of the last sampled entries and revisions.
  [/(?<=this\.#byIndex\.size > )entriesMax[^)]*/, "2"],
  [/(?<=this\.#changes\.push\(change\) > )entriesMax[^;]*/, "2) this.#changes.shift()"],
  // When and by whom revisions were made, in memory and in a file.
  constant("recentRunsMax", "131072", 8),
  constant("authorsMax", "4096", 8),
  [/(const proposalsMax\S*) = 16384;(?=\s+const recentRunsMax)/, "$1 = 16;"],
  constant("bytesMax", "4194304", 256),
  // The backup's times of revisions, and its pause between two runs of the retention.
  constant("pointsMax", "16384", 16),
  constant("pruneEveryMsMin", "\\w+", 0),
  // The copy of the database that a leader keeps after it has sent a snapshot.
  constant("releaseDelayMs", "3e4", 1000),
  // The terms of compacted log entries.
  constant("batchesMax", "16384", 4),
  // What is remembered of recent connections, refused clients and certificates.
  constant("flowsMax", "16384", 4),
  constant("requestsMax", "16384", 2),
  // Who has sent the last administrative requests.
  constant("requestsMax", "4096", 2),
  constant("resumableChainsMax", "256", 1),
  constant("knownChainsMax", "64", 1),
  constant("cacheEntriesMax", "256", 2),
  [/this\.#entries\.size > 128\)/, "this.#entries.size > 1)"],
  [/this\.#entries\.size <= 128\)/, "this.#entries.size <= 1)"],
  // Created and deleted keys, the hashes of compactions, and the interruptions that explain slow requests.
  [/(?<=while \(this\.#keys\.length > )entriesMax\S*/, "8"],
  constant("hashesKept", "10", 2),
  constant("keptMax", "96", 2),
  constant("batchesKept", "8192", 8),
  // Encoded watch IDs, reset streams, and the counts of log messages.
  constant("sharedIdsMax", "4096n", 4),
  constant("rememberedResets", "256", 4),
  [/(?<=this\.#seen\.size >= )messagesMax\S*(?=\))/, "4"],
  // Header blocks that have been encoded or decoded before.
  [/(?<=this\.#cache\.size >= )cacheEntriesMax\S*(?=\) this\.#cache = new Map)/, "2"],
  [/(?<=slots = new Array\()slotCount\S*(?=\))/, "1"],
  [/(?<=hash >>> 12\) & )63/, "0"],
  // The spare output buffers of a listener.
  [/(?<=constructor\(pooledMax = )32/, "1"],
  // The weak references to large records that responses have held.
  constant("sweepThresholdMin", "128", 2),
  // The last leaders.
  [/(?<=this\.changes\.slice\(0, )7/, "1"],
  [/(?<=this\.leaders\.slice\(-)7/, "1"],
  // The pauses of the garbage collector, and the throttling of the last minute.
  [/(?<=this\.#samples\[0\]\.atMs < sample\.atMs - )windowMs\S*(?=\))/, "0"],
  [/maxAgeSeconds: \d+/, "maxAgeSeconds: 1"],
];
