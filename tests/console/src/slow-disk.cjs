// Is loaded into members by NODE_OPTIONS=--require=…, and loads itself into their threads. While a file in $SLOW_DISKS is named after the process, each of its
// syncs takes as many milliseconds longer as the file says.
const fs = require("node:fs");
const { join } = require("node:path");
const threads = require("node:worker_threads");

threads.Worker = class extends threads.Worker {
  constructor(script, options) {
    super(script, { ...options, execArgv: [...(options?.execArgv ?? []), "--require", __filename] });
  }
};
require("node:module").syncBuiltinESMExports();

const sync = fs.fdatasyncSync;
const file = join(process.env.SLOW_DISKS ?? "", String(process.pid));
const never = new Int32Array(new SharedArrayBuffer(4));

fs.fdatasyncSync = (descriptor) => {
  sync(descriptor);
  if (fs.existsSync(file)) Atomics.wait(never, 0, 0, Number(fs.readFileSync(file, "utf8")));
};
