/** Parses a histogram's sums and counts from Prometheus' text format, grouped by the value of one label. */
export function readHistogram(
  text: string,
  name: string,
  label: string,
): ReadonlyMap<string, Readonly<{ sum: number; count: number }>> {
  const found = new Map<string, { sum: number; count: number }>();
  const lines = new RegExp(`^${name}_(sum|count)\\{(?:[^}]*,)?${label}="([^"]*)"[^}]*\\} (\\S+)`, "gm");
  for (const [, part, value = "", amount] of text.matchAll(lines)) {
    const totals = found.get(value) ?? { sum: 0, count: 0 };
    found.set(value, { ...totals, [part === "sum" ? "sum" : "count"]: Number(amount) });
  }
  return found;
}

/** Whether the cluster would survive the loss of either of its two voters. Undefined without a witness. */
export function readRedundancy(text: string): boolean | undefined {
  const value = /^quorate_witness_redundant\{.*\} (\d)/m.exec(text)?.[1];
  return value === undefined ? undefined : value === "1";
}

/** Quorate's version from `quorate_build_info`, followed by "+" and the commit where that is known. */
export function readVersion(text: string): string | undefined {
  const labels = /^quorate_build_info\{(.*)\}/m.exec(text)?.[1] ?? "";
  const [version, commit] = [/version="([^"]+)"/, /commit="([^"]+)"/].map((label) => label.exec(labels)?.[1]);
  return commit === undefined ? version : `${version}+${commit}`;
}

/** The revision of the auth store, which rises with every change of users or roles, and when authentication is disabled. */
export function readAuthRevision(text: string): number | undefined {
  const value = /^etcd_debugging_auth_revision (\S+)/m.exec(text)?.[1];
  return value === undefined ? undefined : Number(value);
}
