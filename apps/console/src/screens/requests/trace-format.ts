/** "etcdserverpb.KV/Put" as "KV/Put". */
export function shortMethod(method: string): string {
  return method.slice(method.lastIndexOf(".") + 1);
}

export function formatMicroseconds(us: number): string {
  if (us < 1000) return `${us} µs`;
  return us < 1_000_000 ? `${(us / 1000).toPrecision(3)} ms` : `${(us / 1_000_000).toPrecision(3)} s`;
}
