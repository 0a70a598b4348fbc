import type { Clock } from "@quorate/common";
import {
  AlarmType,
  BackupResponse,
  ChangesResponse,
  DiagnoseResponse,
  TraceResponse,
  TracesRequest,
  TracesResponse,
  type MessageCodec,
  type TraceSummary,
} from "@quorate/proto";
import { type MemberState, MessageBuilder } from "@quorate/state-machine";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { MemberBackup } from "../contract/backup-port.js";
import type { ToCore } from "../contract/core-link.js";
import type { Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import { findTroubles } from "./find-troubles.js";
import type { ChangeAnswers } from "./change-answers.js";
import type { MemberConditions } from "./member-condition.js";
import type { Told, TraceAnswers } from "./trace-answers.js";

type InsightRequest = Extract<ToCore, { kind: "traces" | "trace" | "changes" | "diagnose" | "backup" }>;

type InsightParts = Readonly<{
  state: MemberState;
  requests: Requests;
  headers: AnswerHeaders;
  leadership: Leadership;
  traces: TraceAnswers;
  changes: ChangeAnswers;
  conditions: MemberConditions;
  backup: MemberBackup | undefined;
}>;

/** Requests that took this long are mentioned in a diagnosis, for so many minutes. */
const slowRequestUs = 300_000n;
const mentionedMs = 600_000;

/** Answers what people ask to see inside the cluster. */
export class Insight {
  readonly #parts: InsightParts;
  readonly #heartbeatMs: number;
  readonly #clock: Clock;

  constructor(parts: InsightParts, options: { raft: { heartbeatMs: number } }, ports: { clock: Clock }) {
    this.#parts = parts;
    this.#heartbeatMs = options.raft.heartbeatMs;
    this.#clock = ports.clock;
  }

  take(request: InsightRequest): void {
    const { traces, changes } = this.#parts;
    switch (request.kind) {
      case "traces":
        return this.#answer(request.serial, TracesResponse, traces.list(request.request));
      case "trace":
        return this.#answer(request.serial, TraceResponse, traces.show(request.id));
      case "changes":
        return this.#answer(request.serial, ChangesResponse, changes.tell(request.request));
      case "diagnose":
        return this.#answer(request.serial, DiagnoseResponse, this.#diagnose());
      case "backup":
        return this.#answer(request.serial, BackupResponse, this.#backup(request));
    }
  }

  async #backup({ isNow }: { isNow: boolean }): Promise<Told<BackupResponse>> {
    const { backup, conditions } = this.#parts;
    if (isNow && backup === undefined) return { fault: { code: "server/no-backup" } };
    if (isNow && (await backup?.requestBase()) !== true) return { fault: { code: "server/no-uploader" } };
    const members = [...(await conditions.all())];
    if (members.every((member) => member.backup === undefined)) return { fault: { code: "server/no-backup" } };
    return { answer: BackupResponse.create({ members }) };
  }

  async #diagnose(): Promise<Told<DiagnoseResponse>> {
    const { state, leadership, conditions } = this.#parts;
    const [members, slowRequests] = await Promise.all([conditions.all(), this.#slowRequests()]);
    const alarms = state.alarms.list(AlarmType.NONE);
    const hasLeader = leadership.leader !== undefined;
    const findings = findTroubles({ members, hasLeader, alarms, heartbeatMs: this.#heartbeatMs, slowRequests });
    return { answer: DiagnoseResponse.create({ findings, members: [...members] }) };
  }

  async #slowRequests(): Promise<readonly TraceSummary[]> {
    const asked = TracesRequest.create({ minDurationUs: slowRequestUs, limit: 1000n });
    const told = await this.#parts.traces.list(asked);
    const sinceUs = (this.#clock.wallMs() - mentionedMs) * 1000;
    return "fault" in told ? [] : told.answer.traces.filter(({ startUs }) => Number(startUs) >= sinceUs);
  }

  /** The header comes first, as in all answers. */
  #answer<T>(serial: number, codec: MessageCodec<T>, asked: Promise<Told<T>>): void {
    const { requests, headers } = this.#parts;
    void asked.then((told) => {
      if ("fault" in told) return requests.fail(serial, told.fault);
      requests.reply(serial, [
        new MessageBuilder()
          .raw(headers.now())
          .raw(codec.encode(told.answer as Partial<T>))
          .take(),
      ]);
    });
  }
}
