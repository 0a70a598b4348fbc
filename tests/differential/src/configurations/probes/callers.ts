import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { createWatch, type Method, type Protocol } from "../clients/calls.js";
import { urlOf } from "../clients/socket.js";
import { tokenSeconds } from "../flags.js";
import { type Caller, describe } from "../sample.js";
import { type CallOptions, exchange, finish, type Subject } from "../subject.js";

const password = "secret";
const lease = { ID: 7n };
const tokenIn = (response: string): string | undefined => /"token":"([^"]+)"/.exec(response)?.[1];
const passwordOf = ({ credential }: Caller): string => (credential === "password" ? password : "wrong");
/** A key for each caller that the user may read and write. A certificate names alice, and a password or token bob. */
const keyOf = (user: "alice" | "bob" | "both", caller: Caller) => ({
  key: Buffer.from(`${user}/${Object.values(caller)}`),
});

/** Finds out who is served, while it enables authentication and disables it again. */
export class CallerProbes {
  readonly #subject: Subject;
  readonly #etcdctl: string;
  #isEnabled = false;
  #expiredToken: string | undefined;
  #lastToken: string | undefined;

  constructor(subject: Subject, etcdctl: string) {
    this.#subject = subject;
    this.#etcdctl = etcdctl;
  }

  async run(callers: readonly Caller[]): Promise<void> {
    const during = (phase: Caller["authentication"]) =>
      callers.filter(({ authentication }) => authentication === phase);
    await this.#createUsers();
    await this.#switchUnder(during("enabling"));
    this.#expiredToken = await this.#login("bob");
    // Asking whether a simple token has expired would renew it.
    await sleep(1000 * (tokenSeconds + 3));
    for (const caller of during("on")) await withinTokenLifetime(() => this.#probe(caller));
    this.#lastToken = await this.#login("bob");
    await this.#switchUnder(during("disabling"));
    for (const caller of during("off")) await this.#probe(caller);
  }

  async #createUsers(): Promise<void> {
    const subject = this.#subject;
    await subject.must("LeaseGrant", { ...lease, TTL: 3600n });
    for (const name of ["root", "alice", "bob"]) {
      await subject.must("UserAdd", { name, password });
      await subject.must("RoleAdd", { name });
      await subject.must("UserGrantRole", { user: name, role: name });
      for (const prefix of name === "root" ? [] : [name, "both"]) {
        const perm = { permType: 2, key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) };
        await subject.must("RoleGrantPermission", { name, perm });
      }
    }
  }

  async #login(name: string): Promise<string | undefined> {
    return this.#isEnabled ? tokenIn(await this.#subject.must("Authenticate", { name, password })) : undefined;
  }

  async #asRoot(method: Method, request: object): Promise<void> {
    await this.#subject.must(method, request, await this.#login("root"));
  }

  async #token({ credential }: Caller): Promise<string | undefined> {
    if (credential === "token") return (await this.#login("bob")) ?? this.#lastToken;
    return credential === "expired-token" ? this.#expiredToken : undefined;
  }

  /** Logs in, if the caller has a password. One whose login fails continues without a token. */
  async #optionsOf(caller: Caller): Promise<CallOptions> {
    const options = { protocol: caller.protocol as Protocol, certificate: caller.certificate };
    if (!caller.credential.endsWith("password")) return { ...options, token: await this.#token(caller) };
    const outcome = await this.#subject.call(
      "Authenticate",
      { name: "bob", password: passwordOf(caller) },
      unary(options),
    );
    this.#observe(caller, "login", outcome);
    return { ...options, token: tokenIn(outcome) };
  }

  #observe(caller: Caller, step: string, outcome: string): void {
    this.#subject.observe(`${describe(caller)}: ${step}`, outcome);
  }

  async #probe(caller: Caller): Promise<void> {
    if (caller.protocol === "etcdctl") return this.#probeEtcdctl(caller);
    const subject = this.#subject;
    const options = await this.#optionsOf(caller);
    const watch = (user: "alice" | "bob") => {
      const call = subject.open("Watch", options);
      return exchange(call, createWatch(keyOf(user, caller))).finally(call.close);
    };
    const renewals = subject.open("LeaseKeepAlive", options);
    const steps = {
      "watch as alice": watch("alice"),
      "watch as bob": watch("bob"),
      renew: exchange(renewals, lease).finally(renewals.close),
      ...(caller.protocol !== "websocket" && {
        read: subject.call("Range", keyOf("alice", caller), options),
        write: subject.call("Put", keyOf("both", caller), options),
        "get a user": subject.call("UserGet", { name: "bob" }, options),
        "list alarms": subject.call("Alarm", {}, options),
      }),
    };
    await Promise.all(Object.entries(steps).map(async ([step, outcome]) => this.#observe(caller, step, await outcome)));
  }

  async #switchUnder(callers: readonly Caller[]): Promise<void> {
    const continuations = [];
    for (const caller of callers) continuations.push(await withinTokenLifetime(() => this.#openAcrossSwitch(caller)));
    await this.#asRoot(this.#isEnabled ? "AuthDisable" : "AuthEnable", {});
    this.#isEnabled = !this.#isEnabled;
    for (const proceed of continuations) await proceed();
  }

  /** Opens a watch, a stream of renewals and a call whose request is still to come. Returns what uses them after the switch. */
  async #openAcrossSwitch(caller: Caller): Promise<() => Promise<void>> {
    const subject = this.#subject;
    const options = await this.#optionsOf(caller);
    const key = keyOf("both", caller);
    const read = subject.open("Range", unary(options));
    const [watch, renewals] = [subject.open("Watch", options), subject.open("LeaseKeepAlive", options)];
    const created = await exchange(watch, createWatch(key));
    this.#observe(caller, "watch before", created);
    this.#observe(caller, "renew before", await exchange(renewals, lease));
    return async () => {
      this.#observe(caller, "open call", await finish(read, key));
      await this.#asRoot("Put", key);
      const isWatching = created.includes('"created":true') && !created.includes('"canceled":true');
      if (isWatching) this.#observe(caller, "open watch", await watch.inbox.next());
      if (caller.protocol !== "http1") {
        this.#observe(caller, "watch after", await exchange(watch, createWatch(key)));
        this.#observe(caller, "renew after", await exchange(renewals, lease));
      }
      watch.close();
      renewals.close();
    };
  }

  async #probeEtcdctl(caller: Caller): Promise<void> {
    const subject = this.#subject;
    const { certificate, credential } = caller;
    const target = subject.target("grpc");
    // etcdctl retries a refused connection until its timeout.
    const timeout = (await subject.call("Alarm", {}, { certificate })) === "end: closed" ? "500ms" : "30s";
    const flags = [`--endpoints=${urlOf(target)}`, `--dial-timeout=${timeout}`, `--command-timeout=${timeout}`];
    if (subject.setup.clientTls.startsWith("auto")) flags.push("--insecure-skip-tls-verify");
    if (target.tls !== undefined) flags.push(`--cacert=${subject.pki.path("ca.pem")}`);
    if (certificate !== "none")
      flags.push(`--cert=${subject.pki.path(certificate)}.pem`, `--key=${subject.pki.path(certificate)}.key`);
    if (credential.endsWith("password")) flags.push(`--user=bob:${passwordOf(caller)}`);
    for (const command of ["health", "status"]) {
      const token = await this.#token(caller);
      const words = [...flags, ...(token === undefined ? [] : [`--auth-jwt-token=${token}`]), "endpoint", command];
      const outcome = await new Promise<string>((resolve, reject) => {
        execFile(this.#etcdctl, words, (error, stdout, stderr) => {
          if (typeof error?.code === "string") reject(error);
          const printed = (stdout + stderr)
            .replace(/^\{.*/gm, "")
            .match(/is (un)?healthy|etcdserver: [\w ,]+|, true, false,/g);
          resolve(`exit ${error?.code ?? 0}: ${[...new Set(printed)].join("; ")}`);
        });
      });
      this.#observe(caller, `endpoint ${command}`, outcome);
    }
  }
}

/** Repeats a probe that a busy machine has delayed for so long that its token may have expired, whatever its outcome was. */
async function withinTokenLifetime<Result>(probe: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    const began = performance.now();
    const result = await probe();
    if (attempt === 5 || performance.now() - began < 1000 * (tokenSeconds - 1)) return result;
  }
}

/** A unary call over a WebSocket never starts, because its body never ends. Such clients use HTTP for those. */
function unary(options: CallOptions): CallOptions {
  return options.protocol === "websocket" ? { ...options, protocol: "http1" } : options;
}
