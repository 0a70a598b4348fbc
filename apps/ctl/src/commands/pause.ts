import type { Context } from "../cli/command.js";

export function pause({ io }: Context, ms: number): Promise<void> {
  return new Promise((resolve) => io.clock.after(ms, resolve));
}
