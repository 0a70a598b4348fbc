// The rules whose breach loses data or lets someone in. `pnpm test:measure rules` plants each breach, and
// contributing/safety-rules.md is generated from this table.
import type { Fault } from "./faults.ts";

export type SafetyRule = Readonly<{
  rule: string;
  /** The file that enforces it. */
  file: string;
  /** A text that occurs once in the file, and the replacement that breaks the rule. */
  breach: readonly [from: string, to: string];
  /** The quick test that catches the breach, as a path below the package's `test`, without `.test.ts`. */
  test: string;
}>;

export const safetyRules: readonly SafetyRule[] = [
  {
    rule: "An append completes only after its sync.",
    file: "packages/wal/src/segment-log.ts",
    breach: ["file.sync((failure) => {", "((done) => done(undefined))((failure) => {"],
    test: "crash",
  },
  {
    rule: "A failed sync is fatal, and is never acknowledged.",
    file: "packages/wal/src/segment-log.ts",
    breach: ['this.#fail("sync", this.#filePath, failure);', 'done(); this.#fail("sync", this.#filePath, failure);'],
    test: "failures",
  },
  {
    rule: "A start rewrites the log's tail, which a failed sync may have left in the page cache alone.",
    file: "packages/wal/src/open-wal.ts",
    breach: ["!rewriteTail(file, readResult.synced, tail)", "false"],
    test: "failures",
  },
  {
    rule: "A batch with a wrong checksum is never replayed.",
    file: "packages/wal/src/format.ts",
    breach: ["!== crc32c(bytes, at + 4, at + batchRecordBytes, previousChecksum)", "=== -1"],
    test: "corruption",
  },
  {
    rule: "A member votes once in a term.",
    file: "packages/raft/src/election.ts",
    breach: ["raft.vote === candidate ||", "raft.vote !== undefined ||"],
    test: "election",
  },
  {
    rule: "A member votes only for a candidate whose log is at least as up to date.",
    file: "packages/raft/src/election.ts",
    breach: ["raft.log.isUpToDate(request.last)", "true"],
    test: "election",
  },
  {
    rule: "A vote is sent only after it is durable.",
    file: "packages/raft/src/election.ts",
    breach: ["raft.outbox.sendOncePersisted(raft.id, candidate,", "raft.outbox.send(raft.id, candidate,"],
    test: "election",
  },
  {
    rule: "A leader commits by counting replicas only entries of its own term.",
    file: "packages/raft/src/commit.ts",
    breach: ["raft.log.term(index) !== raft.term", "false"],
    test: "leader",
  },
  {
    rule: "Only one membership change is pending at a time.",
    file: "packages/raft/src/propose.ts",
    breach: ["leader.pendingConfIndex > raft.log.applied", "false"],
    test: "propose",
  },
  {
    rule: "A stored record with a wrong checksum is never returned.",
    file: "packages/mvcc/src/backend/format/record-decoder.ts",
    breach: [" || crc32c(stored) !== 0) throw", ") throw"],
    test: "backend/record-format",
  },
  {
    rule: "A snapshot file with a wrong hash is not restored.",
    file: "packages/datadir/src/database-file.ts",
    breach: ["!found.equals(expected)", "false"],
    test: "golden",
  },
  {
    rule: "A leader expires leases only after a quorum has confirmed it.",
    file: "packages/lease/src/lease-expiry.ts",
    breach: ["if (isConfirmed) this.#proposeDue();", "this.#proposeDue();"],
    test: "lease-expiry",
  },
  {
    rule: "A leader acknowledges a renewal only after a quorum has confirmed it.",
    file: "packages/lease/src/lease-expiry.ts",
    breach: ["if (!isConfirmed) return done(undefined);", "if (!this.canServe) return done(undefined);"],
    test: "replicated-never-early",
  },
  {
    rule: "A renewal is acknowledged only after the lease's checkpoint is cleared.",
    file: "packages/lease/src/lease-expiry.ts",
    breach: ['renewal.clearsCheckpoint && effect !== "cleared"', "false"],
    test: "lease-expiry",
  },
  {
    rule: "An expiry that reaches the log in a later term has no effect.",
    file: "packages/lease/src/lessor.ts",
    breach: ["entry.term !== logTerm", "false"],
    test: "lease-expiry",
  },
  {
    rule: "A login needs the right password, also beside a concurrent login of the same user.",
    file: "packages/auth/src/passwords.ts",
    breach: ["const same = this.#comparing.get(key);", "const [same] = this.#comparing.values();"],
    test: "passwords",
  },
  {
    rule: "An expired JWT identifies nobody.",
    file: "packages/auth/src/jwt-tokens.ts",
    breach: ["nowSeconds < known.expiresAtSeconds", "true"],
    test: "tokens",
  },
  {
    rule: "A user needs a permission for the whole range of a request.",
    file: "packages/auth/src/auth-store.ts",
    breach: [
      "permissions[access].hasRange(range)",
      'permissions[access].hasRange({ kind: "key", key: range.key ?? range.start })',
    ],
    test: "auth-store",
  },
  {
    rule: "Apply checks a write against the permissions of that moment.",
    file: "packages/state-machine/src/apply/apply-request.ts",
    breach: [
      "checksPermissions ? checkPermission(state, context, checkTxnPermission",
      "false ? checkPermission(state, context, checkTxnPermission",
    ],
    test: "apply/rejections",
  },
  {
    rule: "A client certificate that fails verification is refused.",
    file: "packages/transport/src/listener/tls.ts",
    breach: ["if (reason !== undefined) return reason;", ""],
    test: "listener/tls",
  },
  {
    rule: "A member acknowledges entries only after the WAL has synced them.",
    file: "packages/core/src/driver.ts",
    breach: ["wal.append(batch, () => {", "((done) => { wal.append(batch, () => {}); done(); })(() => {"],
    test: "driver",
  },
  {
    rule: "The WAL is deleted only up to what the database has synced.",
    file: "packages/core/src/snapshot/log-compaction.ts",
    breach: ["const { index, term } = state.mvcc.durable;", "const { index, term } = state.mvcc.applied;"],
    test: "snapshot/log-compaction",
  },
  {
    rule: "A linearizable read waits until its read index is applied.",
    file: "packages/core/src/lead/read-index-queue.ts",
    breach: [" || batch.index > index) return;", ") return;"],
    test: "lead/read-index-queue",
  },
  {
    rule: "A leader stops relying on a quorum's confirmation when its leader lease expires.",
    file: "packages/core/src/lead/leader-lease.ts",
    breach: ["if (ageMs >= this.#validMs) return false;", "if (ageMs === Infinity) return false;"],
    test: "lead/leader-lease",
  },
  {
    rule: "A member that has lost its log is not admitted under its old ID.",
    file: "packages/core/src/origin/verdict.ts",
    breach: ["hasLostLog(call.from, theirs, own.originStatement)", "false"],
    test: "origin/verdict",
  },
  {
    rule: "An invalid token is refused, whatever other credentials come with it.",
    file: "packages/core/src/access/access.ts",
    breach: [
      "return identity === undefined ? invalidToken : { identity };",
      "if (identity !== undefined) return { identity };",
    ],
    test: "access/access",
  },
  {
    rule: "A watcher ends when its user loses the permission to read its keys.",
    file: "packages/core/src/access/watch-access.ts",
    breach: ["revision === this.#checkedRevision", "true"],
    test: "access/access",
  },
  {
    rule: "Only a member that the witness's last record names may claim.",
    file: "packages/core/src/witness/claims.ts",
    breach: ["!members.includes(self)", "false"],
    test: "witness/claim-steps",
  },
  {
    rule: "A member acts alone only if the witness has created its claim.",
    file: "packages/core/src/witness/claim-keeper.ts",
    breach: ['isCreated ? "created" : "failed"', '"created"'],
    test: "witness/claim-keeper",
  },
  {
    rule: "A follower claims only after its vote for the new term is durable.",
    file: "packages/core/src/witness/claim-facts.ts",
    breach: ['role !== "candidate" || raft.isOwnVoteStored', "true"],
    test: "witness/claim-keeper",
  },
  {
    rule: "A follower claims only after the old leader's lease has ended.",
    file: "packages/core/src/witness/claim-facts.ts",
    breach: ["voteDelay.remainingMs > 0", "false"],
    test: "witness/claim-keeper",
  },
  {
    rule: "A member whose log is behind the witness's last record does not claim.",
    file: "packages/core/src/witness/claims.ts",
    breach: [" || (stored.term === position.term && stored.index < position.index)", ""],
    test: "witness/claim-steps",
  },
  {
    rule: "A member that is known to see another store than its peer does not claim.",
    file: "packages/core/src/witness/claim-keeper.ts",
    breach: ['if (this.#storesDiffer) return "different-stores";', ""],
    test: "witness/store-check",
  },
  {
    rule: "A member claims only at a store that it has verified with its peer.",
    file: "packages/core/src/witness/store-check.ts",
    breach: ["this.#verified.matches(client.fingerprints)", "true"],
    test: "witness/store-check",
  },
  {
    rule: "A leader that acts alone commits only what is on its own disk.",
    file: "packages/raft/src/act-alone.ts",
    breach: ["voters: [raft.id]", "voters: raft.confState.voters.slice(-1)"],
    test: "act-alone",
  },
];

export const packageOf = ({ file }: SafetyRule): string => file.slice(0, file.indexOf("/src/"));

export const testFileOf = ({ test }: SafetyRule): string => `test/${test}.test.ts`;

/** @throws if the text to replace is no longer in the source exactly once. */
export function breachOf({ file, breach: [from, text] }: SafetyRule, source: string): Fault {
  const start = source.indexOf(from);
  if (start < 0 || start !== source.lastIndexOf(from))
    throw new Error(`${file} must contain "${from}" once; update scripts/testing/measure/safety-rules.ts`);
  return { path: file, start, end: start + from.length, text };
}
