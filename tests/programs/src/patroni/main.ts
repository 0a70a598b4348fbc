// Runs Patroni with two PostgreSQL servers on three Quorate members with TLS and auth, and breaks one after the other.
import { SecureCluster } from "@quorate/tests-compat";
import { check, skip } from "@quorate/tests-harness";
import { versionAgreed } from "./cluster-version.js";
import { findInstallation, type Installation } from "./installation.js";
import { Orders } from "./orders.js";
import { PatroniCluster } from "./patroni-cluster.js";
import { scenes } from "./scenes.js";
import { namespace } from "./settings.js";

const installation = findInstallation();
if (typeof installation === "string") skip(installation);
else await play(installation);

async function play(installed: Installation): Promise<void> {
  await using quorate = await SecureCluster.launch({ users: [namespace] });
  await versionAgreed(quorate);
  await using patroni = await PatroniCluster.launch(quorate, installed);
  const stage = { quorate, patroni, orders: new Orders() };
  for (const [name, scene] of Object.entries(scenes)) {
    // After a failure the next scenes would only wait for what this one has not left.
    if (!(await check(name, () => scene(stage)))) break;
  }
  if (process.env.PROGRAM_LOGS === "1") for (const { log } of patroni.nodes) process.stderr.write(log);
}
