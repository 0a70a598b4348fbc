// Preloaded into a member. It sends itself SIGNALS when it logs SIGNAL_AT, or at once if that is empty.
const fs = require("node:fs");

const { SIGNAL_AT: text, SIGNALS: names } = process.env;
const signals = require("node:worker_threads").isMainThread ? names.split(",") : [];
const { writeSync } = fs;

function send() {
  for (const signal of signals.splice(0)) process.kill(process.pid, signal);
}

if (text === "") send();
fs.writeSync = (descriptor, data, ...rest) => {
  const written = writeSync(descriptor, data, ...rest);
  if (descriptor === 2 && Buffer.from(data).includes(text)) send();
  return written;
};
