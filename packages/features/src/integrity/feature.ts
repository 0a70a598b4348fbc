import type { MemberId } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import { type Feature, routesOf, type RpcResult, unaryHandler } from "@quorate/core/contract";
import { encodePeerRequest, PeerRequestKind } from "@quorate/core/peers";
import { IntegrityResponse } from "@quorate/proto";
import { IntegrityCondition } from "@quorate/proto/internal";
import { CopySource } from "./copy-source.js";
import { type CorruptionHandlerPorts, CorruptionHandler } from "./corruption-handler.js";
import { IntegrityFile } from "./integrity-file.js";
import { PeerComparison } from "./peer-comparison.js";
import { describeObstacle } from "./repair-protocol.js";
import { integrityRpcs } from "./rpcs.js";
import { Scrubber } from "./scrubber.js";

type Core = CoreView<
  | "state"
  | "progress"
  | "witness"
  | "raft"
  | "wal"
  | "walDirectory"
  | "disk"
  | "files"
  | "pacing"
  | "requests"
  | "headers"
  | "leadership"
  | "memberConditions"
  | "peerRequests"
  | "otherMembers"
  | "storeInternals"
>;

/** `checkpointLog` makes all applied entries durable in the database, and lets the WAL delete them. */
export type IntegrityDependencies = CorruptionHandlerPorts & Readonly<{ checkpointLog(): Promise<void> }>;

/** What the rest of the daemon uses of this feature. */
export type Integrity = Readonly<{ corruptionHandler: CorruptionHandler; condition(): IntegrityCondition }>;

const emptyPayload = new Uint8Array(0);
/** Allows for the member that is to be repaired to query its peers first, which takes up to a second. */
const repairRequestTimeoutMs = 3000;

/**
 * The integrity feature: scrubs (full verifications of the WAL and the database), the handling of corruption, and
 * database copies for peers that repair themselves by replacing their own.
 */
export function openIntegrity(
  core: Core,
  { restart, divertClients, checkpointLog }: IntegrityDependencies,
): Feature<keyof typeof integrityRpcs> & Integrity {
  const { state, memberConditions, peerRequests, otherMembers, ports } = core;
  const file = new IntegrityFile(core.files, ports);
  const corruptionHandler = new CorruptionHandler(core, file, { restart, divertClients });
  const scrubber = new Scrubber(core, { file, corruptionHandler, peers: new PeerComparison(core), checkpointLog });
  const source = new CopySource(core, corruptionHandler);
  // A condition is a member's status report, of which this is the part on scrubs, corruption and repairs.
  const condition = (): IntegrityCondition =>
    IntegrityCondition.create({
      ...file.condition(),
      ...scrubber.condition(),
      ...corruptionHandler.condition(),
    });
  memberConditions.include(() => ({ integrity: condition() }));
  peerRequests.register(PeerRequestKind.repairRequest, () =>
    corruptionHandler.requestRepair().then(() => emptyPayload),
  );

  const status = async () => ({ response: { members: [...(await memberConditions.all())] } });
  const repair = async (member: MemberId): Promise<RpcResult<Partial<IntegrityResponse>>> => {
    if (state.membership.get(member) === undefined) return { fault: { code: "server/member-not-found" } };
    const before = await status();
    try {
      if (member === state.member) await corruptionHandler.requestRepair();
      else
        await ports.network?.ask(member, encodePeerRequest(PeerRequestKind.repairRequest, emptyPayload), {
          timeoutMs: repairRequestTimeoutMs,
        });
      return before;
    } catch (error) {
      return {
        fault: {
          code: "server/repair-refused",
          reason: `${otherMembers.nameOf(member)}: ${describeObstacle(error)}`,
        },
      };
    }
  };
  return {
    corruptionHandler,
    condition,
    routes: routesOf(integrityRpcs, {
      status: unaryHandler(core, IntegrityResponse, status),
      scrub: unaryHandler(core, IntegrityResponse, async (_, trace) => {
        const before = memberConditions.own();
        scrubber.run(trace);
        return { response: { members: [before] } };
      }),
      repair: unaryHandler(core, IntegrityResponse, ({ memberId }) => repair(memberId as MemberId)),
    }),
    start() {
      corruptionHandler.start();
      scrubber.start();
      if (file.contents.isUnrepaired === true) scrubber.run();
    },
    stop() {
      scrubber.stop();
      source.stop();
      corruptionHandler.stop();
    },
  };
}
