// A member of its own for a check: free ports, an empty directory.
import { resolve } from "node:path";
import { MemberProcess, memberBinary, until } from "../../tests/harness/dist/index.js";

/**
 * Starts a member and waits until it is healthy.
 * @param {string} path the daemon; the program under test when absent
 * @returns {Promise<{ endpoint: string, port: number, stop(): Promise<void> }>}
 */
export async function startMember(path = memberBinary()) {
  const member = await MemberProcess.launch({ binary: resolve(path) });
  const stop = async () => {
    // SIGTERM first: a wrapper such as proxied-member.mjs has children to end.
    await member.stop();
    await member.dispose();
  };
  try {
    await until(`${path} to be healthy`, async () => (await fetch(`${member.clientUrl}/health`)).ok);
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint: member.clientUrl, port: member.clientPort, stop };
}
