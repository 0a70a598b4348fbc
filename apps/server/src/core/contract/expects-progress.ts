/**
 * Whether a watch stream expects progress notifications for all its watches. Only such a stream can be told where to
 * resume: etcd sends no other a response without events, and many programs read the first event of each response.
 */
export function expectsProgress(
  watches: readonly Readonly<{ progressNotify: boolean }>[],
  hasRequestedProgress: boolean,
): boolean {
  return hasRequestedProgress || (watches.length > 0 && watches.every(({ progressNotify }) => progressNotify));
}
