import { readFileSync } from "node:fs";
import { getStringFromEnv } from "@opentelemetry/core";
import { clientContext, type ClientTls, readTlsFiles, type SocketPlace } from "@quorate/common";
import { serverNameOf, systemCaCertificates } from "@quorate/common/internal";

/** The kind of data, as the `OTEL_EXPORTER_OTLP_*` variables name it. */
export type Signal = "TRACES" | "METRICS";

/** Reads an OTLP environment variable, preferring the form for one signal. */
export function otlpVariable(signal: Signal, name: string): string | undefined {
  return (
    getStringFromEnv(`OTEL_EXPORTER_OTLP_${signal}_${name}`) ?? getStringFromEnv(`OTEL_EXPORTER_OTLP_${name}`)
  )?.trim();
}

/**
 * Returns a function that gives the TLS settings for the next connection, from the current contents of the files. It
 * throws if they are unusable. The exporters would ignore such a file, and would trust Node's CAs instead of the system's.
 */
export function collectorTls(signal: Signal): (place: SocketPlace) => ClientTls {
  const read = (variable: string) => {
    const name = otlpVariable(signal, variable);
    return name === undefined ? undefined : { name, bytes: readFileSync(name) };
  };
  let last: { contents: string; context: ReturnType<typeof clientContext> } | undefined;
  return (place) => {
    const [authorities, certificate, key] = ["CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"].map(read);
    // As in OpenTelemetry's exporters, a certificate and its key count only together.
    const material = readTlsFiles({ authorities, ...(certificate && key && { certificate, key }) });
    const contents = JSON.stringify(material);
    // A context with the system's CAs takes tens of milliseconds to make.
    if (last?.contents !== contents)
      last = {
        contents,
        context: clientContext({ ...material, ca: material.ca ?? systemCaCertificates().join("\n") }),
      };
    return { ...last.context, verifiesServer: true, serverName: serverNameOf(place) };
  };
}
