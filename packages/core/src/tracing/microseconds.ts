export function microseconds(ms: number): bigint {
  return BigInt(Math.round(ms * 1000));
}
