import process from "node:process";

/**
 * Signals that a Go program, and therefore etcd, ignores. Node would exit on them, or on SIGUSR1 open its debugger to
 * every local user. The launcher also disables the debugger, for the time until this module runs.
 */
const ignoredSignals = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGIO", "SIGPWR", "SIGXCPU"] as const;

// The handlers are installed on import, because a signal can arrive while the rest of the program is still loading.
for (const signal of ignoredSignals) process.on(signal, () => {});
// Node resets the SIGHUP disposition that `nohup` has set, and a start may wait long before it installs its own
// handler.
if (process.env.QUORATE_OUTLIVES_TERMINAL === "true") process.on("SIGHUP", () => {});
