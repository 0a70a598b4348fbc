import { detectResources, envDetector, type Resource, resourceFromAttributes } from "@opentelemetry/resources";
import type { TracingOptions } from "./tracing.js";

/** Describes this process: the options, else `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES`, else the defaults. */
export function serviceResource(
  options: Pick<TracingOptions, "serviceName" | "instanceId" | "defaultInstanceId">,
): Resource {
  const named = (name: string | undefined, instance: string | undefined): Resource =>
    resourceFromAttributes({
      ...(name ? { "service.name": name } : {}),
      ...(instance ? { "service.instance.id": instance } : {}),
    });
  return named("etcd", options.defaultInstanceId)
    .merge(detectResources({ detectors: [envDetector] }))
    .merge(named(options.serviceName, options.instanceId));
}
