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
        ([name, { methods }]) => `### ${name}\n\n${table(["Method", "JSON route"], methods.map(methodRow))}`,
      ),
    ),
    errors: errorTables(),
    limits: limitsTable(repository),
    snapshots: snapshotLimitsTable(repository),
  };
}

function methodRow({ name, clientStreaming, serverStreaming, http }: MethodDescriptor): string[] {
  const streams = [...(clientStreaming ? ["requests"] : []), ...(serverStreaming ? ["responses"] : [])];
  return [
    streams.length === 0 ? code(name) : `${code(name)} (streams ${streams.join(" and ")})`,
    codeList(http.map(({ path }) => path)),
  ];
}

/** One table for each status. Several faults can share one public error. */
function errorTables(): string {
  const errors = Object.entries(Code).flatMap(([name, status]) => {
    const faults = Object.entries(publicErrors).filter(([, error]) => error.status === status);
    return sortedEntries(Object.groupBy(faults, ([, { message }]) => message)).map(([message, sharing = []]) => ({
      title: `${name} (${status}), HTTP ${errorResponseOf({ code: status, message }).status}`,
      row: [code(message), codeList(sharing.map(([fault]) => fault))],
    }));
  });
  return paragraphs(
    [...Map.groupBy(errors, ({ title }) => title)].map(
      ([title, group]) =>
        `### ${title}\n\n${table(
          ["Message", "Internal code"],
          group.map(({ row }) => row),
        )}`,
    ),
  );
}
