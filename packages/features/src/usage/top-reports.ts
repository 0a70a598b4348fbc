import type { MemberId } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import type { RpcResult } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { microseconds } from "@quorate/core/tracing";
import { TopRequest, TopResponse } from "@quorate/proto";
import { Load, MemberLoad } from "@quorate/proto/internal";
import { mergeByResolvedIdentity, clientKey, resolvePartialIdentities, identityOf } from "./client-identity.js";
import { historySeconds, type LoadHistory } from "./load-history.js";
import { mainPrefixes } from "./load-period.js";
import { addCounts, type LoadCounts, zeroCounts, sortedByWeight, weightOf } from "./load-table.js";

type Core = CoreView<"state" | "peerRequests" | "otherMembers" | "capabilities">;

const defaults = { windowSeconds: 60, limit: 10 } as const;
const limitMax = 100;

/**
 * Serves `Top`, which lists the clients and key prefixes that cause the most load, from the histories of all members.
 */
export class TopReports {
  readonly #core: Core;
  readonly #history: LoadHistory;

  constructor(core: Core, history: LoadHistory) {
    this.#core = core;
    this.#history = history;
    core.peerRequests.register(PeerRequestKind.load, async (payload) =>
      TopResponse.encode(this.#localReport(TopRequest.decode(payload))),
    );
  }

  async report(rawRequest: TopRequest): Promise<RpcResult<TopResponse>> {
    const { otherMembers, capabilities } = this.#core;
    const request = { ...rawRequest, windowSeconds: rawRequest.windowSeconds || defaults.windowSeconds };
    const limit = rawRequest.limit || defaults.limit;
    if (limit > limitMax) return badRequest(`limit must be at most ${limitMax}`);
    if (request.windowSeconds + request.agoSeconds > historySeconds) {
      return badRequest(`the period must lie within the last ${historySeconds / 60} minutes`);
    }
    const own = this.#localReport(request);
    const absent: MemberLoad[] = [];
    const onFailure = (memberId: MemberId): void => {
      const isUnable = capabilities.of(memberId, "load-reports") === "no";
      const notReporting = isUnable ? "etcd or a member under repair" : "no response";
      absent.push(MemberLoad.create({ memberId, memberName: otherMembers.nameOf(memberId), notReporting }));
    };
    const responses = await otherMembers.requestAll(PeerRequestKind.load, TopRequest.encode(request), TopResponse, {
      onFailure,
    });
    const reports = [own, ...responses.map(({ response }) => response)];
    const members = [...reports.flatMap((one) => one.members), ...absent];
    const clients = reports.flatMap((one) => one.clients);
    const prefixes = reports.flatMap((one) => one.prefixes);
    return {
      response: {
        ...own,
        windowUs: BigInt(Math.max(...reports.map(({ windowUs }) => Number(windowUs)))),
        members: members.sort((one, other) => (one.memberName < other.memberName ? -1 : 1)),
        clients: sumOverMembers(clients, clientKey).slice(0, limit),
        prefixes: sumOverMembers(prefixes, ({ prefix }) => Buffer.from(prefix).toString("latin1")).slice(0, limit),
      },
    };
  }

  #localReport({ windowSeconds: seconds, agoSeconds }: TopRequest): TopResponse {
    const { state, otherMembers, ports } = this.#core;
    const memberName = otherMembers.nameOf(state.member);
    const { period, lengthMs } = this.#history.window({ seconds, agoSeconds }, limitMax);
    const loadOf = (counts: LoadCounts): Load =>
      messageOf(counts, { memberName, sharePpm: ppm(counts.timeMs / Math.max(1, lengthMs)) });
    const prefixOfClient = mainPrefixes(period);
    const clients = sortedByWeight(
      mergeByResolvedIdentity(period.clients, resolvePartialIdentities(period.clients)),
    ).slice(0, limitMax);
    const prefixes = sortedByWeight(period.prefixes);
    const timelinePpm = this.#history.timeline().map(ppm);
    return TopResponse.create({
      endUs: microseconds(ports.clock.wallMs() - 1000 * agoSeconds),
      windowUs: microseconds(lengthMs),
      members: [MemberLoad.create({ memberId: state.member, memberName, load: loadOf(period.total), timelinePpm })],
      clients: clients.map(([key, counts]) => ({
        ...identityOf(key),
        load: loadOf(counts),
        prefix: Buffer.from(prefixOfClient.get(key) ?? "", "latin1"),
      })),
      prefixes: prefixes.map(([prefix, counts]) => ({ prefix: Buffer.from(prefix, "latin1"), load: loadOf(counts) })),
    });
  }
}

function badRequest(reason: string): RpcResult<never> {
  return { fault: { code: "server/bad-usage-request", reason } };
}

/** A share of the time in parts per million. It is capped, since work in other threads can exceed the whole time. */
function ppm(share: number): number {
  return Math.round(1e6 * Math.min(1, share));
}

/** Merges rows with equal keys, heaviest first. Fields that cannot be summed come from the busiest member's row. */
function sumOverMembers<Row extends { load?: Load | undefined }>(rows: Row[], keyOf: (row: Row) => string): Row[] {
  const complete = rows.map((row) => ({ ...row, load: row.load ?? Load.create({}) }));
  const sums = [...Map.groupBy(complete, keyOf).values()].map((group) => {
    const counts = zeroCounts();
    for (const { load } of group) addCounts(counts, countsOf(load));
    const busiest = group.reduce((most, row) => (row.load.sharePpm > most.load.sharePpm ? row : most));
    return { weight: weightOf(counts), row: { ...busiest, load: messageOf(counts, busiest.load) } };
  });
  return sums.sort((one, other) => other.weight - one.weight).map(({ row }) => row);
}

function messageOf(counts: LoadCounts, { memberName, sharePpm }: Pick<Load, "memberName" | "sharePpm">): Load {
  return {
    requests: BigInt(Math.round(counts.requests)),
    receivedBytes: BigInt(Math.round(counts.receivedBytes)),
    sentBytes: BigInt(Math.round(counts.sentBytes)),
    watchers: BigInt(counts.watchers),
    timeUs: microseconds(counts.timeMs),
    memberName,
    sharePpm,
  };
}

function countsOf(load: Load): LoadCounts {
  return {
    requests: Number(load.requests),
    receivedBytes: Number(load.receivedBytes),
    sentBytes: Number(load.sentBytes),
    timeMs: Number(load.timeUs) / 1000,
    watchers: Number(load.watchers),
    connections: 0,
  };
}
