import { productVersion } from "@quorate/common/internal";
import { defineCommand } from "../cli/command.js";

/** The version of etcdctl and etcdutl with which these tools are compatible. */
export const etcdVersion = "3.7.1";
export const apiVersion = "3.7";

export const version = defineCommand({
  name: "version",
  short: "Prints the version of this program",
  group: "Utility commands",
  async run(context) {
    const { programName } = context.io;
    context.printText((page) => {
      if (programName !== "etcdctl") page.line(`${programName} version: ${productVersion}`);
      page.line(`etcdctl version: ${etcdVersion}`).line(`API version: ${apiVersion}`);
    });
    return undefined;
  },
});
