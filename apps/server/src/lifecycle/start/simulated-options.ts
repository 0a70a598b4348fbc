import type { MemberOptions } from "./open-member.js";

type PerMemberOption = "name" | "identity" | "initialMembers" | "clientURLs" | "databasePath";

/** The options that the server's tests and the simulation share: those of a member on simulated ports, without threads. */
export const simulatedOptions: Omit<MemberOptions, PerMemberOption> = {
  walDirectory: "/wal",
  tickMs: 100,
  electionTicks: 10,
  isPreVoteOn: true,
  requestTimeoutMs: 7000,
  requestBytesMax: 1_572_864,
  txnOperationsMax: 128,
  quotaBytes: 2_147_483_648,
  reportedQuotaBytes: 2_147_483_648,
  snapshotCount: 10_000,
  catchUpEntries: 5000,
  segmentsKept: 1,
  segmentBytesMax: 65_536,
  slowApplyMs: 100,
  watchProgressMs: 600_000,
  compactionBatchLimit: 1000,
  compactionSleepMs: 10,
  // Simulated work takes no time, so the default budget would never interleave the steps of responses.
  scheduling: { budgetMs: 0.4 },
  unsafeNoSync: false,
  hasLogThread: false,
  hasStoreThread: false,
  version: "3.7.1",
  learnersMax: 1,
  isReconfigStrict: true,
  storageVersion: "3.7.0",
};
