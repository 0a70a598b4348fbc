// What `.ci/run --ready` plans with. To measure a figure, run this in the package after a build, and add user and system time:
//   time QUORATE_TESTS=quick QUORATE_HEAVY=skip pnpm run TASK   (QUORATE_HEAVY=only for the heavy files)

export type Size = "quick" | "heavy";

/** Building every package without a cache, on two cores. */
export const buildSeconds = 40;

/**
 * CPU seconds of each test task on a 2 GHz Xeon, and 0 if it has no such files. Heavy files that do not all fit
 * into a plan are taken in this order, so those that exercise most of the product come first.
 */
// biome-ignore format: a table
const rows: readonly (readonly [task: string, quick: number, heavy: number])[] = [
  ["server:test:core", 60, 150], ["server:test:process", 40, 50], ["tests-compat:test", 10, 40], ["tests-sim:test", 20, 30],
  ["server:test:proxy", 10, 0], ["state-machine:test", 10, 2], ["mvcc:test", 30, 80], ["wal:test", 10, 10],
  ["raft:test", 10, 2], ["lease:test", 5, 2], ["auth:test", 5, 2], ["transport:test", 20, 30],
  ["datadir:test", 10, 10], ["backup:test", 10, 2], ["bbolt:test", 5, 2], ["client:test", 10, 10],
  ["ctl:test", 10, 30], ["tests-released:test", 3, 10], ["tests-certificates:test", 5, 20], ["replica:test", 10, 40],
  ["console:test", 5, 5], ["common:test", 5, 2], ["proto:test", 5, 2], ["telemetry:test", 5, 2],
  ["testkit:test", 3, 0], ["tests-harness:test", 5, 0], ["tests-data:test", 3, 0], ["tests-crash:test", 3, 0],
  ["tests-differential:test", 3, 0], ["tests-chaos:test", 0, 0],
];

export const testCpuSeconds: Readonly<Record<string, Readonly<Record<Size, number>>>> = Object.fromEntries(
  rows.map(([task, quick, heavy]) => [task, { quick, heavy }]),
);
