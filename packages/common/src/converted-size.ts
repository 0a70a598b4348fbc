/**
 * The largest factor by which etcd's data can grow when it is converted to Quorate's format. The indexes repeat each
 * record's key, and a record can consist of little more than its key.
 */
export const conversionGrowthMax = 3;

/** The smallest quota under which a converted database leaves a tenth for further writes. */
export function quotaForConverted(bytes: number): number {
  return Math.ceil(bytes / 0.9);
}
