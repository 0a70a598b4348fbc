import { type Call, type Method, openers, type Protocol } from "./clients/calls.js";
import type { Target } from "./clients/socket.js";
import type { CertificateName, Pki } from "./pki.js";
import type { Setup } from "./sample.js";

export type PortName = "grpc" | "http" | "metrics" | "peer";
export type CallOptions = Readonly<{
  protocol?: Protocol;
  certificate?: CertificateName | "none";
  token?: string | undefined;
}>;

/** One of the two servers under a setup, and what has been observed of it. */
export class Subject implements Disposable {
  readonly observations = new Map<string, string>();
  readonly setup: Setup;
  readonly pki: Pki;
  readonly #ports: Readonly<Record<PortName, number>>;
  readonly #calls: Call[] = [];

  constructor(setup: Setup, pki: Pki, ports: Readonly<Record<PortName, number>>) {
    this.setup = setup;
    this.pki = pki;
    this.#ports = ports;
  }

  /** Records an outcome without the parts that vary between two runs of etcd. */
  observe(name: string, outcome: string): void {
    const stable = outcome
      .replace(/, +"/g, ',"')
      .replace(/"header":\{[^}]*\}/g, '"header"')
      .replace(/"(token|create_revision|mod_revision)":"[^"]+"/g, '"$1"');
    this.observations.set(name, stable);
  }

  /** Every client port admits the certificate without a name. */
  target(port: PortName, certificate: CallOptions["certificate"] = "nameless"): Target {
    const { clientTls, peerTls, httpPort } = this.setup;
    const isPlain =
      (port === "peer" ? peerTls : clientTls) === "none" || (port === "http" && httpPort === "separate-plain");
    return { port: this.#ports[port], tls: isPlain ? undefined : this.pki.client(certificate) };
  }

  open(method: Method, { protocol = "grpc", certificate, token }: CallOptions = {}, port?: PortName): Call {
    const target = this.target(port ?? (protocol === "grpc" ? "grpc" : "http"), certificate);
    const call = openers[protocol](target, method, token);
    this.#calls.push(call);
    return call;
  }

  call(method: Method, request: object, options?: CallOptions): Promise<string> {
    return finish(this.open(method, options), request);
  }

  /** A gRPC call that prepares a probe. @throws if it fails. */
  async must(method: Method, request: object, token?: string): Promise<string> {
    const outcome = await this.call(method, request, { token });
    if (!outcome.endsWith("end: gRPC 0")) throw new Error(`${method} failed: ${outcome}`);
    return outcome;
  }

  [Symbol.dispose](): void {
    for (const call of this.#calls) call.close();
  }
}

/** Sends the last request of a call, and returns all further responses and the way it ended. */
export async function finish(call: Call, request: object): Promise<string> {
  call.send(request);
  call.halfClose();
  return call.inbox.rest().finally(call.close);
}

export function exchange(call: Call, request: object): Promise<string> {
  call.send(request);
  return call.inbox.next();
}
