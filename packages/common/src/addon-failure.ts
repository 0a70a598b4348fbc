/** What the prebuilt SQLite library needs on Linux with glibc. Node itself runs on glibc 2.28. */
const glibcMin = "2.34";

/**
 * Explains why a native addon did not load, when the system's libraries are too old for it.
 * @returns undefined for any other error.
 */
export function explainAddonFailure(error: unknown): string | undefined {
  const message = error instanceof Error ? error.message : "";
  const [, version] = /version `((?:GLIBC|GLIBCXX|CXXABI)_[\d.]+)' not found/.exec(message) ?? [];
  if (version === undefined) return undefined;
  return `the C libraries of this system are too old (${version} is missing): Quorate needs glibc ${glibcMin} or newer, as in RHEL 9, Debian 12 and Ubuntu 22.04. Use such a system or the container image`;
}
