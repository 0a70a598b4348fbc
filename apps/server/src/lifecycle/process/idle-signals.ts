import process from "node:process";

/**
 * Signals that do nothing to a Go program, and so nothing to etcd, while Node would end, or with SIGUSR1 let every user of the machine debug this process. The launcher
 * has switched the latter off as well, for the time until this runs.
 */
const idleSignals = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGIO", "SIGPWR", "SIGXCPU"] as const;

// It happens on loading: the rest of the program takes its time, and a signal does not wait for it.
for (const signal of idleSignals) process.on(signal, () => {});
// Node undoes `nohup`, and a start may wait for long before the member has its own handler.
if (process.env.QUORATE_OUTLIVES_TERMINAL === "true") process.on("SIGHUP", () => {});
