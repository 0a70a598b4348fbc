import type { Timeline } from "../archive/catalog.js";

/** Far more than a cluster can write while its backup lags. */
const margin = 1_000_000_000;

/**
 * The revision at which a restored cluster starts, so that no client sees a revision twice. It is
 * rounded up, so that members get the same one although a cluster may write to the archive between their restores.
 */
export function restartRevision(catalog: readonly Timeline[]): number {
  const reached = Math.max(0, ...catalog.map(({ end }) => end.revision));
  return (Math.ceil(reached / margin) + 1) * margin;
}
