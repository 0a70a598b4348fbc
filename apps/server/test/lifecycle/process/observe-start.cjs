// Preloaded into each thread of a member. Reports the scripts that it compiles, the threads that it starts and the flags that it sets.
// At SIGWINCH it lists the modules of Node that are loaded.
const { writeSync } = require("node:fs");
const { basename } = require("node:path");
const v8 = require("node:v8");
const vm = require("node:vm");

const report = (text) => writeSync(2, `observed ${text}\n`);

vm.Script = class extends vm.Script {
  constructor(text, options) {
    super(text, options);
    if (!options?.filename?.includes("/dist/bundle/")) return;
    const how = this.cachedDataRejected === false ? "cached" : "compiled";
    report(`${how} ${basename(options.filename)} ${options.cachedData?.length ?? 0}`);
  }
};
const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  report(`flag ${flag}`);
  setFlagsFromString(flag);
};
process.on("worker", () => report("thread"));
process.on("SIGWINCH", () => report(`modules ${process.moduleLoadList.join(" ")}`));
