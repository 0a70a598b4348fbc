import { defineCommand } from "../../cli/command.js";
import { deleteCommand } from "./delete.js";
import { list } from "./list.js";
import { restore } from "./restore.js";
import { setDefault } from "./set-default.js";
import { verify } from "./verify.js";

export const backup = defineCommand({
  name: "backup",
  short: "Lists, verifies and restores the archive of a continuous backup",
  commands: [deleteCommand, list, restore, setDefault, verify],
});
