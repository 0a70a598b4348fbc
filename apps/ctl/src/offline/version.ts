import { productVersion } from "@quorate/common/internal";
import { defineCommand } from "../cli/command.js";
import { apiVersion, etcdVersion } from "../commands/version.js";

export const version = defineCommand({
  name: "version",
  short: "Prints the version of this program",
  async run(context) {
    // `world` is the process's I/O interface, which knows the name that the program was called by.
    const { programName } = context.world;
    context.printText((page) => {
      if (programName !== "etcdutl") page.line(`${programName} version: ${productVersion}`);
      page.line(`etcdutl version: ${etcdVersion}`).line(`API version: ${apiVersion}`);
    });
    return undefined;
  },
});
