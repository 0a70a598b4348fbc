import type { CommandContext } from "../cli/command.js";

export function pause({ io }: Pick<CommandContext<never>, "io">, ms: number): Promise<void> {
  return new Promise((resolve) => io.clock.after(ms, resolve));
}
