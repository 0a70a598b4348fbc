/**
 * How much larger than etcd's data its converted form can be. The indexes hold a record's key again,
 * and a record can be little more than its key.
 */
export const conversionGrowthMax = 3;

/** The smallest quota under which a converted database leaves a tenth for further writes. */
export function quotaForConverted(bytes: number): number {
  return Math.ceil(bytes / 0.9);
}
