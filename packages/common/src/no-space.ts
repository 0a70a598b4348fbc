/** `EDQUOT` on Linux and on macOS. Node has no name for it, and reports an unknown error with this number. */
const quotaErrnos: ReadonlySet<unknown> = new Set([-122, -69]);

/** Whether an error of the operating system says that the disk is full, has no inodes left, or that a quota is used up. */
export function isNoSpace(error: unknown): boolean {
  const { code, errno } = (error ?? {}) as { code?: unknown; errno?: unknown };
  if (code === "ENOSPC" || code === "EDQUOT") return true;
  return typeof code === "string" && /^unknown/i.test(code) && quotaErrnos.has(errno);
}
