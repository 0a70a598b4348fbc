/** The exit codes, which match etcdctl's. A command that runs a child process exits with the child's code. */
export const ExitCode = {
  Success: 0,
  /** A rejected request, an unknown command or flag, or an unhealthy endpoint. */
  Error: 1,
  /** The connection or the authentication failed. */
  BadConnection: 2,
  /** Standard input is malformed. */
  InvalidInput: 3,
  /** The command does not support a value or an output format. */
  BadFeature: 4,
  /** A watch or a snapshot was interrupted. */
  Interrupted: 5,
  /** A wrong number or shape of arguments. */
  BadArguments: 128,
  /** The reader of the output has closed the pipe. This is 128 + SIGPIPE, as a shell reports it. */
  BrokenPipe: 141,
} as const;
