/** For each reason of a leader change, how the sentence "because the old leader …" ends. */
export const leaderChangeReasons: ReadonlyMap<string, string> = new Map([
  ["requested", "was asked to transfer the leadership"],
  ["cut-link", "had a cut link"],
  ["slow-link", "had slow or lossy links"],
  ["cpu-starved", "was short of CPU time"],
  ["disk-stalled", "had a stalled or full disk"],
  ["slow-disk", "had a slow disk"],
  ["no-quorum", "reached no quorum"],
  ["timeout", "did not respond"],
  ["witness-claim", "was unavailable, and the witness accepted a claim"],
  ["stopped", "stopped"],
]);
