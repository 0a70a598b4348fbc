/**
 * Whether a watch stream expects progress notifications for all its watches. Before a member ends a stream so that its
 * client moves to another member, it sends such a notification with the revision to resume from. That is safe only for
 * these streams: etcd sends responses without events only on request, and many programs read the first event of each
 * response unchecked.
 */
export function expectsProgress(
  watches: readonly Readonly<{ progressNotify: boolean }>[],
  hasRequestedProgress: boolean,
): boolean {
  return hasRequestedProgress || (watches.length > 0 && watches.every(({ progressNotify }) => progressNotify));
}
