const reloadIntervalMs = 1_000;

/**
 * Credentials that are loaded again when they are used, at most once a second. While `load` throws, as between the replacement
 * of a certificate and that of its key, the last usable ones stay.
 * @throws what the first `load` throws.
 */
export function reloading<Value>(load: () => Value, nowMs: () => number): () => Value {
  let value = load();
  let loadedMs = nowMs();
  return () => {
    if (nowMs() - loadedMs < reloadIntervalMs) return value;
    try {
      value = load();
      loadedMs = nowMs();
    } catch {
      // The next connection tries again.
    }
    return value;
  };
}
