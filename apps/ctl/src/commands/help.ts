import { ExitCode } from "../exit-codes.js";
import { childNamed } from "../cli/find-command.js";
import { type Command, defineCommand } from "../cli/command.js";
import { helpText, usageText } from "../cli/help.js";
import { styled } from "../output/terminal-text.js";

/** @param root returns the root command, which is still being built when this function is called. */
export function helpCommand(root: () => Command): Command {
  return defineCommand({
    name: "help",
    usage: "[command]",
    short: "Help about any command",
    group: "Utility commands",
    async run(context) {
      const path = [root()];
      const { io } = context;
      const heading = (text: string) => styled(text, "bold", io.stdout, io);
      for (const word of context.args) {
        const next = childNamed(path.at(-1) ?? root(), word);
        if (next === undefined) break;
        path.push(next);
      }
      if (path.length === 1 && context.args.length > 0) {
        const topic = context.args.map((word) => `\`${word}\``).join(" ");
        context.warn(`Unknown help topic [${topic}]\n${usageText(path)}`);
      } else context.printText((page) => page.text(helpText(path, heading)));
      return ExitCode.Success;
    },
  });
}
