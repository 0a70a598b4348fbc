// Whether a data directory is a copy of another member's. Its log has the ID, so the copy would vote as its source.

/** A member as its settings or the member list describe it. The list has no name before the member's first start. */
export type Described = Readonly<{ name: string; peerURLs: readonly string[] }>;

/**
 * An operator may rename a member or move it, so neither shows a copy by itself.
 * @param owner the member whose ID is in the log.
 * @param others the rest of its cluster. Without them, there is nobody whom a copy could mislead.
 */
export function isCopy(settings: Described, owner: Described, others: readonly Described[]): boolean {
  const isAt = ({ peerURLs }: Described): boolean => peerURLs.some((url) => settings.peerURLs.includes(url));
  if (others.length === 0 || isAt(owner)) return false;
  const isRenamed = owner.name !== "" && owner.name !== settings.name;
  return isRenamed || others.some((other) => isAt(other) && (owner.name === "" || other.name === settings.name));
}
