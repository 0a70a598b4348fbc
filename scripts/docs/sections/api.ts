import { errorResponseOf } from "../../../packages/api/dist/gateway/error-responses.js";
import { publicErrors } from "../../../packages/state-machine/dist/index.js";
import { type MethodDescriptor, services } from "../../../packages/proto/dist/index.js";
import { Code } from "../../../packages/transport/dist/index.js";
import { code, codeList, paragraphs, type Sections, sortedEntries, table } from "../markdown.ts";
import type { Repository } from "../repository.ts";
import { limitsTable, snapshotLimitsTable } from "./limits.ts";

export function apiSections(repository: Repository): Sections {
  return {
    services: paragraphs(
      sortedEntries(Object.fromEntries(services)).map(
        ([name, { methods }]) =>
          `### ${name}\n\n${table(["Method", "Request", "Response", "JSON route"], methods.map(methodRow))}`,
      ),
    ),
    errors: errorTable(),
    limits: limitsTable(repository),
    snapshots: snapshotLimitsTable(repository),
  };
}

function methodRow(method: MethodDescriptor): string[] {
  const message = (name: string, isStream: boolean): string =>
    `${isStream ? "stream of " : ""}${code(name.slice(name.lastIndexOf(".") + 1))}`;
  return [
    code(method.name),
    message(method.request, method.clientStreaming),
    message(method.response, method.serverStreaming),
    codeList(method.http.map(({ path }) => path)),
  ];
}

/** Several faults can share one public error. */
function errorTable(): string {
  const rows = Object.entries(Code).flatMap(([name, status]) => {
    const faults = Object.entries(publicErrors).filter(([, error]) => error.status === status);
    return sortedEntries(Object.groupBy(faults, ([, { message }]) => message)).map(([message, sharing = []]) => [
      code(message),
      `${name} (${status})`,
      String(errorResponseOf({ code: status, message }).status),
      codeList(sharing.map(([fault]) => fault)),
    ]);
  });
  return table(["Message", "gRPC status", "HTTP status", "Internal code"], rows);
}
