import type { CoreView } from "@quorate/core";
import { type ChangeRecorder, type Feature, routesOf, unaryHandler } from "@quorate/core/contract";
import { ChangesResponse, DiagnoseResponse, TraceResponse, TracesResponse } from "@quorate/proto";
import { ChangesHandler } from "./changes-handler.js";
import { RevisionMetadataTable } from "./revision-metadata.js";
import { diagnose, type MoreFindings } from "./diagnose.js";
import { selectExpiring } from "./expiring-certificates.js";
import { RevisionMetadataStore } from "./revision-metadata-store.js";
import { RevisionMetadataRecorder } from "./revision-metadata-recorder.js";
import { RequestTraces } from "./request-traces.js";
import { diagnosisRpcs } from "./rpcs.js";
import { slowClientOf } from "./slow-clients.js";
import { TracesHandler } from "./traces-handler.js";

type Core = CoreView<
  | "state"
  | "raft"
  | "log"
  | "requestIds"
  | "requests"
  | "headers"
  | "leadership"
  | "stages"
  | "applyMonitor"
  | "memberConditions"
  | "availability"
  | "peerRequests"
  | "otherMembers"
>;

/**
 * Traces of slow and failed requests, the times and authors of changes, and `quoratectl diagnose`. `moreFindings`
 * returns the problems that other features add to a diagnosis.
 */
export function openDiagnosis(
  core: Core,
  moreFindings: MoreFindings,
): Feature<keyof typeof diagnosisRpcs> & Readonly<{ traces: RequestTraces; changes: ChangeRecorder }> {
  const { options, ports } = core;
  const traces = new RequestTraces(core, options.limits, ports);
  const tracesHandler = new TracesHandler({ ...core, traces });
  const metadata = new RevisionMetadataTable();
  const metadataStore = new RevisionMetadataStore(metadata, ports);
  const changesHandler = new ChangesHandler({ ...core, metadata, metadataStore }, ports);
  // A member's condition is the status report that it contributes to a diagnosis.
  core.memberConditions.include(() => ({
    ...slowClientOf(core.state.mvcc, ports.clock.monotonicMs()),
    ...ports.processCondition?.(),
    service: {
      cause: core.availability.service.cause,
      leaderChanges: [...core.memberConditions.leaderHistory.changes],
    },
    expiringCertificates: selectExpiring(ports.certificates?.() ?? [], ports.clock.wallMs()),
  }));
  return {
    traces,
    changes: new RevisionMetadataRecorder({ metadata, applyMonitor: core.applyMonitor }, ports),
    routes: routesOf(diagnosisRpcs, {
      traces: unaryHandler(core, TracesResponse, (request) => tracesHandler.list(request)),
      trace: unaryHandler(core, TraceResponse, (request, trace) => tracesHandler.show(request, trace)),
      changes: unaryHandler(core, ChangesResponse, (request) => changesHandler.handle(request)),
      diagnose: unaryHandler(core, DiagnoseResponse, (request) => diagnose(core, request, tracesHandler, moreFindings)),
    }),
    start: () => metadataStore.start(),
    stop() {
      traces.stop();
      metadataStore.stop();
    },
  };
}
