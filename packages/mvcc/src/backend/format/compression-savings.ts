/** The bytes that compression saves on a set of records. */
export type CompressionSavings = Readonly<{
  savedBytes: number;
  /**
   * The part of `savedBytes` from records that shrink by more than `extremeRatio`, such as runs of zeros. It counts
   * towards the quota.
   */
  extremeSavedBytes: number;
}>;

const extremeRatio = 64;

export const noSavings: CompressionSavings = { savedBytes: 0, extremeSavedBytes: 0 };

export function addSavings(sum: CompressionSavings, originalBytes: number, storedBytes: number): CompressionSavings {
  const saved = originalBytes - storedBytes;
  const extreme = originalBytes > extremeRatio * storedBytes ? saved : 0;
  return { savedBytes: sum.savedBytes + saved, extremeSavedBytes: sum.extremeSavedBytes + extreme };
}

/** SQL for both numbers over rows of the history. @param size SQL for the original length of a compressed record. */
export function savingsSql(size: string): string {
  const saved = `${size} - octet_length(record)`;
  return `total(${saved}), total(iif(${size} > ${extremeRatio} * octet_length(record), ${saved}))`;
}
