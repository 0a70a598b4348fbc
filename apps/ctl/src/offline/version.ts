import { productVersion } from "@quorate/common/internal";
import { defineCommand } from "../cli/command.js";
import { apiVersion, etcdVersion } from "../commands/version.js";

export const version = defineCommand({
  name: "version",
  short: "Prints the version of this program",
  async run(context) {
    const { programName } = context.io;
    context.printText((page) => {
      if (programName !== "etcdutl") page.line(`${programName} version: ${productVersion}`);
      page.line(`etcdutl version: ${etcdVersion}`).line(`API version: ${apiVersion}`);
    });
    return undefined;
  },
});
