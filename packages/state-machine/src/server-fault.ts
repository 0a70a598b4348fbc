/** The server's own reasons to reject a request. `public-errors.ts` combines them with the errors of the packages. */
export type ServerFault =
  | { code: "server/empty-key" }
  | { code: "server/key-not-found" }
  | { code: "server/value-provided" }
  | { code: "server/lease-provided" }
  | { code: "server/too-many-operations" }
  | { code: "server/duplicate-key" }
  | { code: "server/invalid-sort" }
  | { code: "server/range-stream-sort" }
  | { code: "server/range-stream-filter" }
  | { code: "server/no-space" }
  | { code: "server/quota-exceeded"; reason: string }
  | { code: "server/quota-not-found"; reason: string }
  | { code: "server/too-many-leases" }
  | { code: "server/corrupt" }
  | { code: "server/request-too-large" }
  | { code: "server/answer-too-large" }
  | { code: "server/response-lost"; reason: string }
  | { code: "server/deletion-exceeds-disk" }
  | { code: "server/too-many-lease-keys" }
  | { code: "server/watch-interrupted" }
  | { code: "server/too-many-requests" }
  | { code: "server/no-leader" }
  /** This member has not caught up with a quorum since it started, so its users and permissions may be outdated. */
  | { code: "server/not-caught-up" }
  /** This member cannot serve, and the request has had no effect. */
  | { code: "server/try-another-member" }
  | { code: "server/not-leader" }
  | { code: "server/leader-changed" }
  | { code: "server/bad-leader-transferee" }
  | { code: "server/timed-out" }
  | { code: "server/timed-out-leader-failed" }
  | { code: "server/timed-out-connection-lost" }
  | { code: "server/timed-out-apply" }
  | { code: "server/timed-out-transfer" }
  /** The caller's deadline passed while the proposal waited for a leader. */
  | { code: "server/deadline" }
  | { code: "server/unhealthy" }
  | { code: "server/stopped" }
  | { code: "server/stream-needs-login" }
  | { code: "server/not-capable" }
  | { code: "server/learner" }
  | { code: "server/client-version" }
  | { code: "server/watch-canceled" }
  | { code: "server/unknown-alarm-action"; action: number }
  | { code: "server/unknown-snapshot-format" }
  | { code: "server/unknown-trace" }
  | { code: "server/bad-usage-request"; reason: string }
  | { code: "server/no-backup" }
  | { code: "server/no-uploader" }
  | { code: "server/repair-refused"; reason: string }
  | { code: "server/malformed-request"; reason: string }
  | { code: "server/member-not-found" }
  /** The member was removed from the cluster. */
  | { code: "server/member-removed" }
  | { code: "server/member-exists" }
  | { code: "server/member-not-learner" }
  | { code: "server/peer-url-exists" }
  | { code: "server/bad-member-urls" }
  | { code: "server/too-many-learners" }
  | { code: "server/third-voter" }
  | { code: "server/witness-refused"; reason: string }
  /** A cluster setting or a quota is invalid, or cannot be changed now. */
  | { code: "server/bad-value"; reason: string }
  | { code: "server/change-refused"; reason: string }
  | { code: "server/learner-not-ready" }
  | { code: "server/promote-at-leader" }
  | { code: "server/not-enough-started" }
  /** The lease of a client that waited for a lock has expired, which removes it from the queue. */
  | { code: "server/session-expired" }
  | { code: "server/election-no-leader" }
  | { code: "server/election-not-leader" }
  | { code: "server/leader-key-missing" }
  | { code: "server/downgrade-version-format" }
  | { code: "server/downgrade-target" }
  | { code: "server/downgrade-without-version" }
  | { code: "server/downgrade-in-progress" }
  | { code: "server/unknown-method" }
  /** A request that is unsafe while etcd may be a member. */
  | { code: "server/migrating"; reason: string }
  | { code: "server/migration-not-ready"; reason: string }
  /** A request to grant a permission to a role contains no permission. */
  | { code: "server/permission-not-given" };
