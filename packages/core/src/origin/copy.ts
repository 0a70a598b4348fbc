// Detects a data directory that was copied from another member. The member ID is stored in the log, so the copy would
// vote under that member's ID.

/** A member as its settings or the member list describe it. The list has no name before the member's first start. */
export type MemberIdentity = Readonly<{ name: string; peerURLs: readonly string[] }>;

/**
 * An operator may rename a member or change its URLs, so neither change alone indicates a copy.
 * @param owner the member whose ID is in the log.
 * @param others the rest of its cluster. Without other members a copy is harmless.
 */
export function isCopy(settings: MemberIdentity, owner: MemberIdentity, others: readonly MemberIdentity[]): boolean {
  const sharesPeerUrl = ({ peerURLs }: MemberIdentity): boolean =>
    peerURLs.some((url) => settings.peerURLs.includes(url));
  if (others.length === 0 || sharesPeerUrl(owner)) return false;
  const isRenamed = owner.name !== "" && owner.name !== settings.name;
  return (
    isRenamed || others.some((other) => sharesPeerUrl(other) && (owner.name === "" || other.name === settings.name))
  );
}
