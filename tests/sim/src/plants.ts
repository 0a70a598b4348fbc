import { registerHooks } from "node:module";

/** A bug put into the product's code while it is loaded, to see that the simulation finds it. The product knows nothing of this. */
export type Plant = Readonly<{
  file: string;
  from: string;
  to: string;
  why: string;
  /** Where the tests begin to search, for a bug that few plans can show. Default 1. */
  firstSeed?: number;
  needsVolumeFaults?: boolean;
  needsLiveness?: boolean;
  needsWitness?: true;
  /** Only the comparison with and without fault masking finds it. */
  needsComparison?: true;
}>;

export const plants: Readonly<Record<string, Plant>> = {
  "ack-before-sync": {
    file: "/packages/core/dist/driver.js",
    from: "wal.append(batch, () => {",
    to: `if (snapshot === undefined) { wal.append(batch, () => {}); this.#written(write); }
        else wal.append(batch, () => {`,
    why: "votes and acknowledgements leave before the log is on disk",
  },
  "claim-when-not-named": {
    file: "/packages/core/dist/witness/claims.js",
    from: "!members.includes(self)",
    to: "false",
    why: "a member claims although its peer has committed entries without it",
    needsWitness: true,
  },
  "claim-after-lost-race": {
    file: "/packages/core/dist/witness/claim-keeper.js",
    from: 'isCreated ? "created" : "failed"',
    to: '"created"',
    why: "a member acts alone although its record was not created",
    needsWitness: true,
  },
  "release-too-early": {
    file: "/packages/core/dist/witness/claim-keeper.js",
    from: 'this.#step({ kind: "rejoin" });',
    to: "void link.append({ ...latest, number: latest.number + 1, members: raft.confState.voters });",
    why: "a leader keeps acting alone after the witness names both voters again",
    needsWitness: true,
  },
  "vote-with-new-log": {
    file: "/packages/core/dist/origin/statement.js",
    from: "memberStatement.isFresh === true",
    to: "false",
    why: "a member that was wiped or restored again votes under its old ID",
    needsVolumeFaults: true,
  },
  "serve-second-store": {
    file: "/packages/core/dist/origin/verdict.js",
    from: "isUnknownCaller && isSecondStore(own, call)",
    to: "false",
    why: "the emptied first member of a grown cluster keeps serving an empty store",
    firstSeed: 52,
    needsVolumeFaults: true,
  },
  "share-per-connection": {
    file: "/packages/core/dist/schedule/fair-queue.js",
    from: "this.#child(this.#root, client)",
    to: "this.#root",
    why: "a client with many connections starves the others",
  },
  "trust-the-cache": {
    file: "/packages/wal/dist/open-wal.js",
    from: "!rewriteTail(file, readResult.synced, tail)",
    to: "false",
    why: "a start after a failed sync believes what only the system's cache still has",
  },
  "commit-older-term": {
    file: "/packages/raft/dist/commit.js",
    from: "raft.log.term(index) !== raft.term",
    to: "false",
    why: "an entry of an older term is committed by counting who has it (Raft paper, figure 8)",
  },
  "read-without-index": {
    file: "/packages/core/dist/read/reads.js",
    from: "readIndexQueue.wait(read);",
    to: "read.serve();",
    why: "a linearizable read is served from what this member has, without asking the leader",
  },
  "read-behind-foretold": {
    file: "/packages/raft/dist/early-commit.js",
    from: "return Math.max(log.committed, earlyCommit);",
    to: "return log.committed;",
    why: "a read does not see what a member was told ahead to be committed, and has shown",
  },
  "lease-cut-short": {
    file: "/packages/lease/dist/lessor.js",
    from: "deadlineOf(lease, atMs + extendMs)",
    to: "deadlineOf(lease, atMs - 4000)",
    why: "a new leader counts the time of leases from before it led",
  },
  "renew-before-apply": {
    file: "/packages/core/dist/lease/unapplied-revocations.js",
    from: "if (applied >= last)",
    to: "if (true)",
    why: "a leader that lags behind renews a lease whose revocation another member has acknowledged",
  },
  "renew-when-deposed": {
    file: "/packages/core/dist/lead/leader-lease.js",
    from: "this.#raft.singleVoterReadIndex !== undefined",
    to: "true",
    why: "a leader serves leases without knowing that it still leads",
    firstSeed: 71,
  },
  "expire-while-stalled": {
    file: "/packages/lease/dist/pausable-clock.js",
    from: "this.#isSuspended = isSuspended;",
    to: "",
    why: "a stalled leader refuses renewals, and then ends the leases",
    firstSeed: 6,
  },
  "lead-while-stalled": {
    file: "/packages/core/dist/availability/decide-leader.js",
    from: "const forced = changeForStall(view, leaderView);",
    to: "const forced = undefined;",
    why: "a stalled leader keeps leading although a quorum is healthy",
    firstSeed: 99,
  },
  "renew-on-own-link-only": {
    file: "/packages/core/dist/lease/lease-forwarding.js",
    from: "else if (network !== undefined)",
    to: "else if (network?.status(leader)?.isConnected === true)",
    why: "renewals do not reach a leader whose peer port is closed, although Raft does",
    firstSeed: 61,
  },
  "watch-skips-revision": {
    file: "/packages/mvcc/dist/watch/watcher-state.js",
    from: "request.startRevision ?? nextRevision(present)",
    to: "request.startRevision === undefined ? nextRevision(present) : request.startRevision + 1",
    why: "a watch that goes on at another member begins one revision too late",
  },
  "watch-outlives-right": {
    file: "/packages/core/dist/access/watch-access.js",
    from: "revision === this.#checkedRevision",
    to: "true",
    why: "a watcher goes on when its user may not read the keys any more",
  },
  "sort-cut-short": {
    file: "/packages/mvcc/dist/read/range-steps.js",
    from: "emitted += reversed.length;",
    to: "emitted = wanted;",
    why: "a sorted range ends where its memory does, and is sent as if it were whole",
  },
  "never-refuse": {
    file: "/packages/api/dist/grpc/failover/client-failover.js",
    from: "this.#shouldReject(call, encodedRequest, addsData) &&",
    to: "false &&",
    why: "a member that cannot serve keeps the requests of clients that know other members",
    needsLiveness: true,
  },
  "retries-per-connection": {
    file: "/packages/api/dist/grpc/failover/client-failover.js",
    from: "crc32(call.path))",
    to: "(connection.salt ??= crc32(String(nowMs))))",
    why: "a request is not recognized when a proxy repeats it on a new connection",
    firstSeed: 9,
    needsComparison: true,
  },
  "refuse-unknown-client": {
    file: "/packages/api/dist/grpc/failover/client-failover.js",
    from: 'return retryBehavior === "moves";',
    to: 'return retryBehavior === "moves" || this.#rejections.service.level === ServiceLevel.refusingAll;',
    why: "a member that could serve refuses a client that does not retry",
    firstSeed: 11,
    needsComparison: true,
  },
  "move-plain-watch": {
    file: "/packages/core/dist/watch/watch-streams.js",
    from: "!hasOptedIn && !expectsProgress(watches, stream.hasRequestedProgress)",
    to: "false",
    why: "a watch is moved although it cannot be told where to resume",
    firstSeed: 17,
    needsComparison: true,
  },
  "move-watch-with-token": {
    file: "/packages/api/dist/grpc/failover/stream-failover.js",
    from: "hasToken(call) ||",
    to: "",
    why: "a watch is moved although its client has to log in before it can resume",
    firstSeed: 3,
    needsComparison: true,
  },
  "append-in-another-term": {
    file: "/packages/core/dist/driver.js",
    from: "this.#dependencies.forwarded.isOutdated(input)",
    to: "false",
    why: "a forwarded write reaches the log in a later term, although its sender has proposed it again",
    needsLiveness: true,
  },
  "resend-across-snapshot": {
    file: "/packages/core/dist/propose/forwarded-proposals.js",
    from: "snapshotInstalled() {",
    to: "snapshotInstalled() { return;",
    why: "a write is proposed again although a snapshot contains it",
    needsLiveness: true,
  },
  "proposal-twice": {
    file: "/packages/core/dist/peers/peer-messenger.js",
    from: ".duplicateFilter.accept(header.incarnation, header.number))",
    to: ".duplicateFilter.accept(header.incarnation, header.number) && false)",
    why: "a forwarded write that the network repeats is carried out twice",
    firstSeed: 33,
  },
};

/**
 * Plants a bug into everything that is loaded from now on.
 * @returns says, later, whether it got in: the code it belongs to may have changed.
 * @throws Error for a name that is not known.
 */
export function plant(name: string): () => boolean {
  const bug = plants[name];
  if (bug === undefined) throw new Error(`no such bug: ${name}. There are: ${Object.keys(plants).join(", ")}`);
  let isPlanted = false;
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      if (!url.endsWith(bug.file)) return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      isPlanted = source.split(bug.from).length === 2;
      return { ...loaded, source: source.replace(bug.from, bug.to) };
    },
  });
  return () => isPlanted;
}
