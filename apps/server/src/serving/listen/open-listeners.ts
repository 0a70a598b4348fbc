import type { SecureContextOptions } from "node:tls";
import { type Authorities, authoritiesOf, type Logger, presentedCertificates } from "@quorate/common";
import {
  createListener,
  type Listener,
  type ListenerOptions,
  type ListenerPorts,
  type TlsOptions,
} from "@quorate/transport";
import { authorityOf } from "../../certificates/authorities.js";
import type { Config, ListenerPlan, TlsSettings } from "../../config/config.js";
import { type ListenerKind, listenerPolicy } from "../../config/listener-policy.js";
import { listenFailed } from "../../failure/listen-failure.js";
import type { StartFailure } from "../../failure/start-failure.js";
import { type CertificateCheck, clientCertificateCheck, type NameService } from "./client-certificate.js";
import type { ClientObserver } from "./observe-clients.js";
import { tlsContextReader } from "./tls-context.js";

/** A listener with its `ListenerPlan`, the address and protocols that the configuration gives for it. */
export type OpenListener = Readonly<{ plan: ListenerPlan; listener: Listener }>;

/**
 * Opens a socket for each plan. Those that were opened are kept in `opened` even when a later one
 * fails.
 */
export async function openListeners(
  spec: Readonly<{
    kind: ListenerKind;
    plans: readonly ListenerPlan[];
    optionsFor(plan: ListenerPlan): ListenerOptions;
  }>,
  opened: OpenListener[],
  ports: ListenerPorts,
): Promise<StartFailure | undefined> {
  for (const plan of spec.plans) {
    const listener = createListener(spec.optionsFor(plan), ports);
    try {
      await listener.listen(plan.address);
    } catch (error) {
      return listenFailed(spec.kind, plan.address, error);
    }
    opened.push({ plan, listener });
  }
  return undefined;
}

/** The policy of a port, as options of its listener. The caller adds the handlers. */
export function listenerOptions(
  config: Config,
  kind: ListenerKind,
  plan: ListenerPlan,
  ports: Parameters<typeof tlsOptionsOf>[2],
): ListenerOptions {
  const { tls, ...options } = listenerPolicy(config, kind, plan);
  return tls === undefined ? options : { ...options, tls: tlsOptionsOf(tls, plan, ports) };
}

/** TLS of a listener, with files that are read again at each handshake. */
export function tlsOptionsOf(
  settings: TlsSettings,
  plan: ListenerPlan,
  ports: { logger: Logger; nameService?: NameService; observeClient?: ClientObserver | undefined },
): TlsOptions {
  const whenNotRequired = settings.trustedCaFile === undefined ? "none" : "ifGiven";
  const clientCertificate = settings.requiresClientCertificate ? "verify" : whenNotRequired;
  const context = tlsContextReader(settings, { trustsSystem: clientCertificate !== "none" }, ports);
  // Loading the system's CAs is slow, so do it at startup instead of in the first handshake.
  context();
  const checkClient = withObserver(clientCertificateCheck(settings, ports), ports.observeClient, context);
  const options = { context, clientCertificate, allowsPlain: plan.acceptsPlain } as const;
  return checkClient === undefined ? options : { ...options, checkClient };
}

/** Adds the observer to a check. It gets only the connections that pass. */
function withObserver(
  check: CertificateCheck | undefined,
  observe: ClientObserver | undefined,
  context: () => SecureContextOptions,
): CertificateCheck | undefined {
  if (observe === undefined) return check;
  let last: Readonly<{ options: SecureContextOptions; authorities: Authorities | undefined }> | undefined;
  const trusted = () => {
    const options = context();
    if (options !== last?.options) last = { options, authorities: authoritiesOf(options) };
    return (last.authorities?.() ?? []).map(({ certificate }) => certificate);
  };
  return (socket, chainFailsGoRules) => {
    const pass = (rejection: string | undefined): string | undefined => {
      if (rejection === undefined) observe(socket, () => authorityOf(presentedCertificates(socket), trusted()));
      return rejection;
    };
    const verdict = check?.(socket, chainFailsGoRules);
    return verdict instanceof Promise ? verdict.then(pass) : pass(verdict);
  };
}
