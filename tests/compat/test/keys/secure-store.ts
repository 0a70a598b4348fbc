// A member of Quorate or etcd with TLS and authentication, and `quoratectl` in this process, so that a test can act
// between its requests.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient, rpcs } from "@quorate/client";
import { type ProcessIo, realProcessIo, rootCommand, runCommandLine } from "@quorate/ctl";
import { makeCertificates, MemberProcess } from "@quorate/tests-harness";

export type Outcome = Readonly<{ code: number; stdout: Buffer; stderr: string }>;
type Transport = ReturnType<ProcessIo["openTransport"]>;

export type Surroundings = Readonly<{
  user?: "root" | "reader";
  /** Replaces methods of the connection. `interrupt` acts as SIGINT. */
  network?: (real: Transport, interrupt: () => void) => Partial<Transport>;
  /** The output takes this many bytes, and then throws the error. */
  output?: Readonly<{ bytes: number; error: Error }>;
}>;

/** Bytes, given as ISO 8859-1, in the form in which the command line gets those that are not UTF-8. */
export const argumentOf = (bytes: string): string =>
  bytes.replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)));

export class SecureStore {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-keys-"));
  readonly #certificates = makeCertificates(this.directory);
  #member: MemberProcess | undefined;
  /** A client of the user root. */
  client!: Client;

  /** @param readable the prefixes that the user "reader" may read. */
  async start(binary: string | undefined, flags: readonly string[], readable: readonly string[]): Promise<void> {
    const { ca, cert, key } = this.#certificates;
    const security = [`--cert-file=${cert}`, `--key-file=${key}`, "--bcrypt-cost=4"];
    this.#member = await MemberProcess.launch({ binary, scheme: "https", flags: [...security, ...flags] });
    const commands = [
      ["user", "add", "root:secret"],
      ["user", "add", "reader:secret"],
      ["role", "add", "reader"],
      ["user", "grant-role", "reader", "reader"],
      ...readable.map((prefix) => ["role", "grant-permission", "reader", "read", "--prefix", argumentOf(prefix)]),
      ["user", "grant-role", "root", "root"],
      ["auth", "enable"],
    ];
    for (const words of commands) {
      const { code, stderr } = await this.run(words);
      if (code !== 0) throw new Error(`${words.join(" ")}: ${stderr}`);
    }
    const [endpoints, credentials] = [[this.#member.clientUrl], { user: "root", password: "secret" }];
    this.client = createClient({ endpoints, credentials, tls: { ca: readFileSync(ca) }, timeoutMs: 90_000 });
  }

  async stop(): Promise<void> {
    this.client?.close();
    await this.#member?.dispose();
    rmSync(this.directory, { recursive: true });
  }

  /** The global flags with which a user connects. */
  flagsOf(user: string): string[] {
    const { clientUrl } = this.#member as MemberProcess;
    return [`--endpoints=${clientUrl}`, `--cacert=${this.#certificates.ca}`, `--user=${user}:secret`];
  }

  /** All keys and values, as ISO 8859-1. */
  async contents(): Promise<Map<string, string>> {
    const { kvs } = await this.client.call(rpcs.range, { key: Buffer.of(0), rangeEnd: Buffer.of(0) });
    return new Map(
      kvs.map(({ key, value }) => [Buffer.from(key).toString("latin1"), Buffer.from(value).toString("latin1")]),
    );
  }

  /** Deletes all keys. @returns the revision. */
  async clear(): Promise<bigint> {
    const { header } = await this.client.call(rpcs.deleteRange, { key: Buffer.of(0), rangeEnd: Buffer.of(0) });
    return header?.revision ?? 0n;
  }

  async run(words: readonly string[], { user = "root", network, output }: Surroundings = {}): Promise<Outcome> {
    const real = realProcessIo("quoratectl");
    const stdout: Buffer[] = [];
    let [stderr, room] = ["", output?.bytes ?? Number.POSITIVE_INFINITY];
    const handlers = new Set<() => void>();
    const io: ProcessIo = {
      ...real,
      env: {},
      stdout: {
        write(chunk) {
          const bytes = Buffer.from(chunk);
          stdout.push(bytes.subarray(0, Math.min(bytes.length, room)));
          room -= bytes.length;
          if (room < 0) throw output?.error;
        },
      },
      stderr: {
        write(chunk) {
          stderr += Buffer.from(chunk).toString();
        },
      },
      onInterrupt(handler) {
        handlers.add(handler);
        return () => void handlers.delete(handler);
      },
      openTransport(endpoint, options) {
        const transport = real.openTransport(endpoint, options);
        return {
          unary: (...all) => transport.unary(...all),
          serverStream: (...all) => transport.serverStream(...all),
          bidi: (...all) => transport.bidi(...all),
          close: () => transport.close(),
          ...network?.(transport, () => {
            for (const handler of handlers) handler();
          }),
        };
      },
    };
    const argv = [...this.flagsOf(user), "--command-timeout=90s", ...words];
    const code = await runCommandLine(rootCommand("quoratectl"), argv, io);
    return { code, stdout: Buffer.concat(stdout), stderr };
  }
}
