import { probeEndpoint } from "@quorate/client/internal";
import { clientContext, type Clock, dial } from "@quorate/common";
import {
  authorityOf,
  type EndpointFailure,
  type HostPort,
  type ProbeKind,
  serverNameOf,
} from "@quorate/common/internal";
import { type CallChannel, createCallChannel } from "@quorate/transport";
import { openSocket } from "@quorate/transport/internal";
import { reasonOf } from "../../failure/system-error.js";

export type ProbeOptions = Readonly<{
  /** For members that require a client certificate. */
  certificate?: () => Readonly<{ cert?: string; key?: string }>;
  /** The pause between checks of a member that rejects probes, since such a member logs each rejection. */
  retryMs: number;
}>;

/** The timeout is long, since `EndpointPolicy` aborts a probe sooner. */
const channelLimits = { connectTimeoutMs: 20_000, answerBytesMax: 1 << 20, pings: undefined };

/**
 * The result for a member that accepts connections but rejects probes. It may only require a client certificate. But it
 * may also be a learner, or a port forwarder whose member is gone, so it ranks like a member without a leader.
 */
export const rejectsProbes: EndpointFailure = { reason: "it rejects health probes", responds: true };

/**
 * Probes whether one member is serving. The gateway does not know whether members use TLS, so it tries with and
 * without. The member's certificate is not verified: a probe carries no secret, and each client verifies the member
 * itself.
 */
export class MemberProbe {
  readonly #address: HostPort;
  readonly #options: ProbeOptions;
  readonly #clock: Clock;
  #isTls = false;
  #connection: CallChannel | undefined;
  /** The last check of a member that rejects probes. */
  #lastCheck: Readonly<{ atMs: number; fault: EndpointFailure }> | undefined;

  constructor(address: HostPort, options: ProbeOptions, ports: { clock: Clock }) {
    this.#address = address;
    this.#options = options;
    this.#clock = ports.clock;
  }

  /** The member rejects probes, so nothing is known but whether it accepts connections. */
  get isRejected(): boolean {
    return this.#lastCheck !== undefined;
  }

  /** Never rejects. */
  async run(kind: ProbeKind, signal: AbortSignal): Promise<EndpointFailure | undefined> {
    const last = this.#lastCheck;
    if (last !== undefined && this.#clock.monotonicMs() - last.atMs < this.#options.retryMs) return last.fault;
    try {
      return await this.#probe(kind, signal);
    } catch (error) {
      const fault = { reason: signal.aborted ? "no response in time" : reasonOf(error), responds: false };
      this.connectionFailed(fault);
      return fault;
    }
  }

  connectionFailed(fault: EndpointFailure): void {
    if (this.isRejected) this.#lastCheck = { atMs: this.#clock.monotonicMs(), fault };
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #probe(kind: ProbeKind, signal: AbortSignal): Promise<EndpointFailure | undefined> {
    // A connection that has just broken says nothing about TLS.
    const tlsModes = [...(this.#connection === undefined ? [] : [this.#isTls]), this.#isTls, !this.#isTls];
    for (const isTls of tlsModes) {
      this.#connection ??= this.#open(isTls);
      const channel = this.#connection;
      const fault = await probeEndpoint(
        {
          endpoint: { url: authorityOf(this.#address) },
          transport: { unary: (path, message, settings) => channel.call({ path, message, ...settings }) },
        },
        kind,
        { signal, token: undefined },
      );
      if (fault === undefined || fault.responds) {
        this.#isTls = isTls;
        this.#lastCheck = undefined;
        return fault;
      }
      this.close();
      signal.throwIfAborted();
    }
    (await dial(this.#address, { signal })).destroy();
    this.#lastCheck = { atMs: this.#clock.monotonicMs(), fault: rejectsProbes };
    return rejectsProbes;
  }

  #open(isTls: boolean): CallChannel {
    const socketAddress = this.#address;
    const tls = isTls
      ? {
          ...clientContext({ ...this.#options.certificate?.() }),
          verifiesServer: false,
          serverName: serverNameOf(socketAddress),
        }
      : undefined;
    const connect = (signal: AbortSignal) => openSocket(socketAddress, tls, signal);
    const scheme = isTls ? "https" : "http";
    return createCallChannel(
      { scheme, authority: authorityOf(socketAddress), connect, ...channelLimits },
      { clock: this.#clock },
    );
  }
}
