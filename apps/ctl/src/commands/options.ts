import { defineCommand } from "../cli/command.js";
import { globalFlags } from "../cli/global-flags.js";
import { flagLines } from "../cli/help.js";

export const options = defineCommand({
  name: "options",
  short: "Show the global command-line flags",
  group: "Utility commands",
  async run(context) {
    context.printText((page) => {
      page.line("The following options can be passed to any command:").line().text(flagLines(globalFlags)).line();
    });
    return undefined;
  },
});
