// The tests of etcd that do not pass. contributing/etcd-suites.md explains each group, and must name the same tests.
import type { SuiteName } from "./build.ts";
import type { Exception } from "./judge.ts";

/** These run with etcd's `etcdctl`, and so still test the server. */
export const withEtcdctl: readonly string[] = [
  // They add a user with an empty password, which `quoratectl` refuses.
  "TestUserAdd_Simple",
  "TestCtlV3AuthCertCN",
  "TestCtlV3AuthCertCNAndUsername",
  // They allow each command little more time than Node needs to start or exit.
  "TestCtlV3Lock",
  "TestRestoreCompactionRevBump",
  "TestCtlV3AuthCertCNWithWithConcurrentOperation",
  "TestBreakConsistentIndexNewerThanSnapshot",
  "TestEtcdHealthyWithTinySnapshotCatchupEntries",
  "TestV3MetricsSecure",
  "TestV3MetricsInsecure",
];

const common: readonly Exception[] = [
  {
    outcome: "SKIP",
    reason: "etcd has not written the test yet",
    evidence: /maintenance_auth_test\.go:\d+: $/m,
    tests: [
      "TestDowngradeWithNoAuth",
      "TestDowngradeWithInvalidAuth",
      "TestDowngradeWithRootAuth",
      "TestDowngradeWithUserAuth",
      "TestMoveLeaderWithNoAuth",
      "TestMoveLeaderWithInvalidAuth",
      "TestMoveLeaderWithRootAuth",
      "TestMoveLeaderWithUserAuth",
      "TestSnapshotWithNoAuth",
      "TestSnapshotWithInvalidAuth",
      "TestSnapshotWithRootAuth",
      "TestSnapshotWithUserAuth",
    ],
  },
  {
    outcome: "SKIP",
    reason: "a single member has nobody to compare with",
    evidence: /Skipping test for single-member cluster/,
    tests: [
      "TestVerifyHashKVAfterCompact/*/NoTLS",
      "TestVerifyHashKVAfterTwoCompactsOnTombstone/NoTLS",
      "TestVerifyHashKVAfterCompactOnLastTombstone/*/NoTLS",
    ],
  },
  {
    outcome: "SKIP",
    reason: "RangeStream neither sorts nor filters",
    evidence: /options not supported by RangeStream/,
    tests: [
      "TestKVGetStream/*descending*",
      "TestKVGetStream/*_by_mod_revision*",
      "TestKVGetStream/*_by_version*",
      "TestKVGetStream/*_by_value,_ascending*",
      "TestKVGetStream/*_create_revision,_sorted*",
    ],
  },
  {
    outcome: "FAIL",
    reason: "it reads the debug log of Go's HTTP/2 server",
    evidence: /Got "" expected suffix "http2: decoded hpack field/,
    // All its cases fail in the same way, and would take ten minutes.
    timeoutSeconds: 60,
    tests: ["TestAuthority"],
  },
];

const e2e: readonly Exception[] = [
  {
    outcome: "SKIP",
    reason: "it needs etcd's failpoints",
    evidence: /please run 'make gofail-enable/,
    tests: [
      "TestDefragNoSpace",
      "TestFailoverOnDefrag",
      "TestHTTPHealthHandler/overloaded_server_slow_apply",
      "TestHTTPHealthHandler/raft_loop_deadlock",
      "TestHTTPHealthHandler/slow_buffer_write_back_with_auth_enabled",
      "TestHTTPLivezReadyzHandler/overloaded_server_slow_apply",
      "TestHTTPLivezReadyzHandler/raft_loop_deadlock",
      "TestHTTPLivezReadyzHandler/slow_buffer_write_back_with_auth_enabled",
      "TestIssue20271",
      "TestLeaseRevokeDuringRenew",
      "TestLeaseRevoke_ClientSwitchToOtherMember",
      "TestLeaseRevoke_IgnoreOldLeader",
      "TestRecoverSnapshotBackend",
      "TestReproduce17780",
      "TestReproduce19406",
      "TestResumeCompactionOnTombstone",
      "TestSnapDBDirSyncErrorRecovery",
      "TestSnapDBReceiveCrashWindow",
    ],
  },
  {
    outcome: "SKIP",
    reason: "it needs the previous minor version of etcd",
    evidence: /etcd-last-release" does not exist/,
    tests: [
      "TestClusterUpgradeAfterPromotingMembers",
      "TestDowngradeCancellationAfterDowngrading1InClusterOf3",
      "TestDowngradeCancellationAfterDowngrading2InClusterOf3",
      "TestDowngradeCancellationRightAfterEnablingClusterOf1",
      "TestDowngradeCancellationRightAfterEnablingClusterOf3",
      "TestDowngradeCancellationWithoutEnablingClusterOf1",
      "TestDowngradeCancellationWithoutEnablingClusterOf3",
      "TestDowngradeUpgrade2InClusterOf3",
      "TestDowngradeUpgradeClusterOf1",
      "TestDowngradeUpgradeClusterOf1WithSnapshot",
      "TestDowngradeUpgradeClusterOf3",
      "TestDowngradeUpgradeClusterOf3WithSnapshot",
      "TestMixVersionsSnapshotByAddingMember",
      "TestMixVersionsSnapshotByMockingPartition",
      "TestReleaseUpgrade",
      "TestReleaseUpgradeWithRestart",
      "TestV2DeprecationSnapshotMatches",
      "TestV2DeprecationSnapshotRecover",
    ],
  },
  {
    outcome: "FAIL",
    reason: "it opens the member's database with bbolt",
    // The file has a single page if the member was killed before SQLite's first checkpoint.
    evidence: /invalid database|file size too small 4096/,
    tests: [
      "TestCompactHashCheckDetectCorruption",
      "TestCompactHashCheckDetectCorruptionWithFeatureGate",
      "TestEtcdCorruptHash",
      "TestEtctlutlMigrate",
      "TestForceNewCluster_BackendConsistentIndexAheadOfWAL",
      "TestForceNewCluster_MemberCount",
      "TestHTTPLivezReadyzHandler/corrupt",
      "TestPeriodicCheckDetectsCorruption",
    ],
  },
  {
    outcome: "FAIL",
    reason: "it reads etcd's snapshot files",
    evidence: /snap: no available snapshot/,
    tests: ["TestRestoreCompactionRevBump"],
  },
  {
    outcome: "FAIL",
    reason: "Quorate recovers from an outdated database by replaying its log",
    evidence: /An error is expected but got nil/,
    tests: ["TestBreakConsistentIndexNewerThanSnapshot"],
  },
  {
    outcome: "FAIL",
    reason: "it waits for a TLS alert that Quorate does not send",
    evidence: /panic: test timed out.*e2e\.WaitReadyExpectProc/s,
    timeoutSeconds: 20,
    tests: ["TestEtcdPeerCNAuth", "TestEtcdPeerMultiCNAuth"],
  },
  {
    outcome: "FAIL",
    reason: "Quorate accepts and ignores --v2-deprecation=not-yet",
    evidence: /panic: test timed out/,
    timeoutSeconds: 10,
    tests: ["TestV2DeprecationNotYet"],
  },
  {
    outcome: "FAIL",
    reason: "its configuration file is not in the Go module",
    evidence: /etcd\.conf\.yml\.sample: no such file/,
    tests: ["TestEtcdExampleConfig"],
  },
  {
    outcome: "FAIL",
    reason: "it needs a route to the internet",
    evidence: /network is unreachable/,
    tests: ["TestEtcdPeerLocalAddr"],
  },
  {
    outcome: "FAIL",
    mayPass: true,
    reason: "its probe can arrive before the NOSPACE alarm is committed",
    evidence: /expected: 503\s+actual {2}: 200\s+Test:\s+TestHTTPHealthHandler\/activated_no_space_alarm/,
    tests: ["TestHTTPHealthHandler/activated_no_space_alarm"],
  },
];

export const exceptions: Readonly<Record<SuiteName, readonly Exception[]>> = { common, e2e, robustness: [] };
