import { Cluster, until } from "../src/index.js";

export async function survivesKill(): Promise<boolean> {
  await using cluster = await new Cluster({ size: 3, flags: ["--log-level=warn"] }).launch();
  for (const member of cluster.members) {
    await member.stop("SIGKILL");
    member.start();
    await member.waitForPort(member.clientPort);
  }
  return until("all members to run", () => cluster.members.every((member) => member.isRunning));
}
