import { defaultExclude } from "vitest/config";
import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

/** The task `test:process` runs the folders that `test:member` and `test:proxy` do not. */
const isProcessTask = process.env.npm_lifecycle_event === "test:process";

export default sharedConfig({
  exclude: [...defaultExclude, ...(isProcessTask ? ["test/{member,cluster,features,proxy}/**"] : [])],
  // Its tests take half of `npm test`, and would otherwise run last on one core.
  ...(process.env.QUORATE_TESTS === "quick" && { maxWorkers: 2 }),
  long: [
    // Real processes and threads.
    "test/serving/threads/api-threads.test.ts",
    "test/lifecycle/join/processes.test.ts",
    "test/lifecycle/start/advice/{rejections,remedies}.test.ts",
    "test/lifecycle/start/{beginnings,foreign-files,identity,leftovers,outcomes,ownership,peer-paths,processes,s3-endpoint,signals,start-errors}.test.ts",
    "test/embed/{cluster,host-process}.test.ts",
    "test/lifecycle/process/{debugging,start-cost,without-quorum}.test.ts",
    // Much data, or long histories.
    "test/member/{many,crashes,large-entries,large-responses,put-costs}.test.ts",
    "test/origin/{start-decisions,running-decisions}.test.ts",
    "test/features/backup/faulty-target.test.ts",
    "test/features/diagnosis/link-faults.test.ts",
    "test/cluster/{migrating,catch-up,diagnostics,change-times,masking-latency,slow-request-traces}.test.ts",
    // These measure the memory of their own process, so they cannot share it with other files.
    "test/ports/memory-locked-file.test.ts",
    "test/lifecycle/process/real-runtime.test.ts",
  ],
});
