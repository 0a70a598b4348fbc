// Decides whether a cluster keeps committing if one member stops now.
//
// The rule: a voter may stop only if the others can commit without it, and still can after every stop, repair and
// membership change that has already begun. Only what has been observed counts: a link or a member whose state is
// unknown is treated as faulty.

export type MemberState = Readonly<{
  id: bigint;
  name: string;
  isLearner: boolean;
  /** Why it cannot be counted on, as the rest of a sentence that begins with its name. */
  problem: string | undefined;
}>;

/** `alone` is the voter that is a quorum by itself. `problem` says why the other could not become one. */
export type WitnessState = Readonly<{ alone: bigint | undefined; problem: string | undefined }>;

export type ClusterState = Readonly<{
  members: readonly MemberState[];
  leader: bigint | undefined;
  /** The leader has accepted a membership change that `members` may not show yet. */
  isChangingMembers: boolean;
  /** "unknown": neither end reports on the link, as between two followers that run etcd. */
  linkBetween(one: bigint, other: bigint): "works" | "faulty" | "unknown";
  witness: WitnessState | undefined;
}>;

/** `reasons` are whole sentences. */
export type Verdict = Readonly<{ canStop: boolean; reasons: readonly string[] }>;

export function judgeStop(cluster: ClusterState, target: MemberState): Verdict {
  const { members, leader, witness } = cluster;
  // Without a leader, even the member list may be outdated.
  if (leader === undefined) return refuse("The cluster has no leader.", ...problemsOf(members));
  // The change may remove a voter, enlarge the quorum or promote this member.
  if (cluster.isChangingMembers) return refuse("A membership change is in progress.", ...problemsOf(members));
  if (target.isLearner) return allow("It is a learner, which does not vote.");
  const voters = members.filter(({ isLearner }) => !isLearner);
  const others = voters.filter(({ id }) => id !== target.id);
  const [peer] = others;
  if (peer === undefined) return refuse("It is the only voting member.");
  if (voters.length === 2) return judgePair(peer, witness);

  const needed = Math.floor(voters.length / 2) + 1;
  const healthy = others.filter(({ problem }) => problem === undefined);
  const works = (one: bigint, other: bigint): boolean => cluster.linkBetween(one, other) === "works";
  // A leader that stays needs only its own links. A new one needs more: any member of the quorum may have the longest
  // log, and only that one can win the election.
  const led = healthy.some(({ id }) => id === leader)
    ? healthy.filter(({ id }) => id === leader || works(leader, id))
    : [];
  const quorum = led.length >= needed ? led : findConnected(healthy, needed, works);
  if (quorum !== undefined) return allow(`Members ${namesOf(quorum)} are up to date and connected, and form a quorum.`);
  return refuse(
    `A quorum needs ${needed} of the ${voters.length} voting members, up to date and connected to each other.`,
    ...problemsOf(others),
    ...linkProblemsOf(healthy, cluster),
  );
}

function judgePair(peer: MemberState, witness: WitnessState | undefined): Verdict {
  if (witness === undefined) return refuse("Without a witness, a quorum needs both of the two voting members.");
  if (peer.problem !== undefined) return refuse(...problemsOf([peer]));
  if (witness.alone === peer.id) return allow(`Member ${peer.name} already serves alone.`);
  if (witness.alone !== undefined) return refuse(`It serves alone, so member ${peer.name} could not take over.`);
  if (witness.problem !== undefined) return refuse(witness.problem);
  return allow(`Member ${peer.name} is up to date, and can continue alone with the witness.`);
}

/** Finds `count` members of which each has a working link to each other one. */
function findConnected(
  candidates: readonly MemberState[],
  count: number,
  works: (one: bigint, other: bigint) => boolean,
): MemberState[] | undefined {
  if (count === 0) return [];
  for (const [at, first] of candidates.entries()) {
    const neighbors = candidates.slice(at + 1).filter(({ id }) => works(first.id, id));
    const rest = findConnected(neighbors, count - 1, works);
    if (rest !== undefined) return [first, ...rest];
  }
  return undefined;
}

function problemsOf(members: readonly MemberState[]): string[] {
  return members.flatMap(({ name, problem }) => (problem === undefined ? [] : [`Member ${name} ${problem}.`]));
}

function linkProblemsOf(members: readonly MemberState[], { linkBetween }: ClusterState): string[] {
  return members.flatMap((one, at) =>
    members.slice(at + 1).flatMap((other) => {
      const link = `the link between members ${namesOf([one, other])}`;
      return {
        works: [],
        faulty: [`There is a fault on ${link}; see diagnose.`],
        unknown: [`etcd does not report on ${link}. Make one of them the leader with move-leader, and ask again.`],
      }[linkBetween(one.id, other.id)];
    }),
  );
}

function namesOf(members: readonly MemberState[]): string {
  const names = members.map(({ name }) => name);
  return `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

function allow(reason: string): Verdict {
  return { canStop: true, reasons: [reason] };
}

function refuse(...reasons: string[]): Verdict {
  return { canStop: false, reasons };
}
