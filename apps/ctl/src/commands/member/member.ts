import { defineCommand } from "../../cli/command.js";
import { memberAdd } from "./add.js";
import { memberCanStop } from "./can-stop.js";
import { memberList } from "./list.js";
import { memberPromote, memberRemove } from "./remove.js";
import { memberRepair } from "./repair.js";
import { memberUpdate } from "./update.js";

export const member = defineCommand({
  name: "member",
  short: "Membership related commands",
  group: "Cluster maintenance commands",
  commands: [memberAdd, memberRemove, memberUpdate, memberList, memberPromote, memberRepair, memberCanStop],
});
