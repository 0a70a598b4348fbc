import { defineCommand } from "../../cli/command.js";
import { migrationCheck } from "./check.js";
import { migrationFinish, migrationStatus } from "./status.js";

export const migration = defineCommand({
  name: "migration",
  short: "Replaces the members of an etcd cluster one by one",
  group: "Cluster maintenance commands",
  commands: [migrationCheck, migrationStatus, migrationFinish],
});
