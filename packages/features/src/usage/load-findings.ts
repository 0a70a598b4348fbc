import type { MemberId } from "@quorate/common";
import { formatGoBytes, quoteGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { finding } from "@quorate/core/condition";
import { PeerRequestKind } from "@quorate/core/peers";
import { DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { identityOf } from "./client-identity.js";
import { type DominantClient, findDominantClients } from "./dominant-clients.js";
import type { LoadHistory } from "./load-history.js";

type Core = CoreView<"state" | "peerRequests" | "otherMembers">;

/** The scheduler protects the other clients, so only this much time in a minute is worth a warning. */
const warningMs = 30_000;

/**
 * Produces diagnosis findings about clients that dominate a busy member. Each member evaluates its own load history.
 */
export class LoadFindings {
  readonly #core: Core;
  readonly #history: LoadHistory;

  constructor(core: Core, history: LoadHistory) {
    this.#core = core;
    this.#history = history;
    core.peerRequests.register(PeerRequestKind.loadFindings, async () =>
      DiagnoseResponse.encode({ findings: this.#localFindings() }),
    );
  }

  /** The findings of this member and of each peer that has responded to the diagnosis with its status (condition). */
  async find(conditions: readonly MemberCondition[]): Promise<Finding[]> {
    const { state, otherMembers } = this.#core;
    const members = conditions
      .filter(({ memberId, silent }) => !silent && memberId !== state.member)
      .map(({ memberId }) => memberId as MemberId);
    const responses = await otherMembers.requestAll(PeerRequestKind.loadFindings, new Uint8Array(0), DiagnoseResponse, {
      members,
    });
    return [...this.#localFindings(), ...responses.flatMap(({ response }) => response.findings)];
  }

  #localFindings(): Finding[] {
    return findDominantClients(this.#history.lastMinute()).map((client) => this.#describe(client));
  }

  #describe({ key, counts, share, prefix, firstAgoSeconds, agoSeconds }: DominantClient): Finding {
    const { state, otherMembers } = this.#core;
    const member = otherMembers.nameOf(state.member);
    const { name, address, userAgent } = identityOf(key);
    const { requests, receivedBytes, sentBytes, timeMs } = counts;
    const quote = (text: string): string => quoteGoBytes(Buffer.from(text));
    const clientDescription = [
      name && quote(name),
      `at ${address || "a Unix socket"}`,
      userAgent && `(${quote(userAgent)})`,
    ];
    const when =
      agoSeconds <= 2 ? `dominates member ${member}` : `dominated member ${member} until ${agoSeconds} s ago`;
    const quotedPrefix = prefix === undefined ? "" : quoteGoBytes(Buffer.from(prefix, "latin1"));
    const percent = Math.floor(100 * share);
    const sentence =
      `The client ${clientDescription.filter(Boolean).join(" ")} ${when}${quotedPrefix && `, mostly under ${quotedPrefix}`}: ` +
      `${requests} ${requests === 1 ? "request" : "requests"} with ${formatGoBytes(receivedBytes + sentBytes)} took ` +
      `${(timeMs / 1000).toFixed(1)} s in the last minute, ${percent} % of the work for clients while the member was busy.`;
    const advice = `If this load is unexpected, fix or stop the client. For all clients and prefixes, run: ${commandList("top")}.`;
    const severity = timeMs >= warningMs ? Severity.WARNING : Severity.NOTE;
    const figures = { requests, timeUs: Math.round(1000 * timeMs), percent, firstAgoSeconds, agoSeconds };
    return finding(
      { severity, kind: "dominant-client", sentence, advice, about: [state.member] },
      { member, name, address, userAgent, prefix: quotedPrefix.slice(1, -1), ...figures },
    );
  }
}
