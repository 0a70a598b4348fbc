import { expect } from "vitest";
import { expectHealthy, type Host, type Hosts } from "../site.js";

export type Scene = Readonly<{
  /** The member that is to be refused. It is stopped. */
  host: Host;
  other: Host;
  /** Whether the others have a quorum without it. */
  hasQuorum: boolean;
  /** Starts it, and expects the row's refusal. @returns the advice. */
  refused(...flags: string[]): Promise<string>;
}>;

/** `error` and `words` are parts of the refusal and of its advice. `run` causes it, and does what the advice says. */
export type Row = Readonly<{ error: string; words: readonly string[]; run(scene: Scene): Promise<unknown> }>;

export function row(error: string, words: string | readonly string[], run: Row["run"]): Row {
  return { error, words: [words].flat(), run };
}

export async function runRow({ error, words, run }: Row, hosts: Hosts): Promise<void> {
  const [other, host] = hosts;
  let rejections = 0;
  const refused = async (...flags: string[]): Promise<string> => {
    const rejection = await host.rejection(...flags);
    expect(JSON.stringify(rejection)).toContain(error);
    for (const part of words) expect(rejection.advice).toContain(part);
    rejections++;
    return rejection.advice;
  };
  try {
    await host.stop();
    host.binary = undefined;
    await run({ host, other, hasQuorum: hosts.length > 2, refused });
    expect(rejections).toBeGreaterThan(0);
    await expectHealthy(hosts);
  } catch (cause) {
    throw new Error(`the row "${error}" (${words[0]}) has failed`, { cause });
  }
}
