/**
 * The largest factor by which etcd's data can grow when it is converted to Quorate's format. The indexes repeat each
 * record's key, and a record can consist of little more than its key.
 */
export const conversionGrowthMax = 3;

/** The smallest backend quota of which a converted database of `bytes` leaves a tenth free for further writes. */
export function quotaForConverted(bytes: number): number {
  return Math.ceil(bytes / 0.9);
}
