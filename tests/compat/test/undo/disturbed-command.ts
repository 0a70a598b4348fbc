// Runs `quoratectl` in this process against a real member, so that a test can act between any two of its requests.
import { ClosedPipe, readBackup, realProcessIo, rootCommand, runCommandLine, type ProcessIo } from "@quorate/ctl";
import { RangeRequest, TxnRequest } from "@quorate/proto";

export type Fault = "signal" | "two signals" | "refused request" | "lost response" | "closed pipe";

export type Disturbances = {
  /** Runs before each request but the first, and before a backup is read. It may return a fault for that request. */
  between(): Promise<Fault | undefined>;
  /** Runs after each request with which the command has read or written the present state. */
  sawPresent(): Promise<void>;
};

export type Outcome = { readonly code: number; readonly stdout: string; readonly stderr: string };

const undisturbed: Disturbances = { between: async () => undefined, sawPresent: async () => {} };

export async function runCommand(words: readonly string[], disturbances = undisturbed): Promise<Outcome> {
  const real = realProcessIo("quoratectl");
  const printed = { stdout: "", stderr: "" };
  const handlers = new Set<() => void>();
  let isPipeClosed = false;
  let requests = 0;
  /** Requests are serialized, so that a seed always gives the same order. */
  let queue: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const result = queue.then(work);
    queue = result;
    return result;
  };
  const disturb = async (): Promise<Fault | undefined> => {
    const fault = await disturbances.between();
    isPipeClosed ||= fault === "closed pipe";
    for (let left = { signal: 1, "two signals": 2 }[fault as string] ?? 0; left > 0; left--)
      for (const handler of handlers) handler();
    return fault;
  };
  const output = (name: keyof typeof printed) => ({
    write(chunk: string | Uint8Array) {
      if (name === "stdout" && isPipeClosed) throw new ClosedPipe("the test has closed the pipe");
      printed[name] += Buffer.from(chunk).toString();
    },
  });
  const io: ProcessIo = {
    ...real,
    env: {},
    stdout: output("stdout"),
    stderr: output("stderr"),
    onInterrupt(handler) {
      handlers.add(handler);
      return () => void handlers.delete(handler);
    },
    loadBackupReader: async () => (context, selection, work) =>
      readBackup(context, selection, (history) => inTurn(disturb).then(() => work(history))),
    openTransport(endpoint, options) {
      const transport = real.openTransport(endpoint, options);
      return {
        serverStream: (...all) => transport.serverStream(...all),
        bidi: (...all) => transport.bidi(...all),
        close: () => transport.close(),
        unary: (path, message, settings) =>
          inTurn(async () => {
            const fault = requests++ === 0 ? undefined : await disturb();
            if (fault === "refused request") return failed(7, "etcdserver: permission denied");
            const outcome = await transport.unary(path, message, settings);
            if (concernsPresent(path, message)) await disturbances.sawPresent();
            return fault === "lost response" ? failed(14, "etcdserver: request timed out") : outcome;
          }),
      };
    },
  };
  const code = await runCommandLine(rootCommand("quoratectl"), words, io);
  await queue;
  return { code, ...printed };
}

function failed(status: number, message: string) {
  return { kind: "failed", failure: { status, message, wasSent: true } } as const;
}

function concernsPresent(path: string, message: Uint8Array): boolean {
  if (path.endsWith("/Range")) return RangeRequest.decode(message).revision === 0n;
  return path.endsWith("/Txn") && TxnRequest.decode(message).success[0]?.request?.kind === "requestTxn";
}
