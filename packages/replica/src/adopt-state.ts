import type { Adoption, AdoptionSource } from "./adoption.js";
import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { isTooOld, upgradeAdvice } from "./peers.js";
import { ReplicaError } from "./replica-error.js";
import type { Requests } from "./requests.js";
import { currentMembers, votersIn } from "./member-list.js";

type Parts = Readonly<{ context: Context; driver: Driver; requests: Requests }>;
type Signal = AbortSignal | undefined;

/**
 * Implements `Replica.adoptState`, which replaces the state of all members with that of the member `name`. It checks
 * the members, proposes the entry that begins this `Adoption`, and waits for the adoption to end.
 */
export async function adoptState(parts: Parts, name: string, signal: Signal): Promise<void> {
  const { driver } = parts;
  const payload = jsonCodec.encode(await findSource(driver, name, signal));
  const submission = { payload, isAdoption: true, isMembershipChange: false, trace: undefined };
  const adoption = await driver.propose<Adoption | undefined>(submission, signal);
  try {
    while (adoption !== undefined && driver.applier.adoption === adoption) {
      // A large state may take any time. The read ends the wait if the majority is lost.
      if (adoption.end === undefined)
        await driver
          .read(() => {}, signal)
          .catch((error) => {
            // A read also waits for the restore that follows the last entry.
            if (adoption.end === undefined) throw error;
          });
      await nextTick(parts, signal);
    }
  } catch (cause) {
    const message = `the state of "${name}" may or may not be adopted`;
    throw new ReplicaError((cause as ReplicaError).code, message, { outcome: "unknown", cause });
  }
  if (adoption?.end === undefined) {
    const message = "this member caught up from a snapshot and never saw how the adoption ended; repeat the call";
    throw new ReplicaError("replica/adoption-failed", message, { outcome: "unknown" });
  }
  if (adoption.end.kind === "cancel") throw failed(adoption.end.reason);
}

async function findSource(driver: Driver, name: string, signal: Signal): Promise<AdoptionSource> {
  const members = await driver.read(() => currentMembers(driver.applier.roster), signal);
  if (!members.some((member) => member.name === name)) throw failed(`"${name}" is not a member`);
  // A report is a member's description of itself, or a string that says why the request for it failed.
  const membersWithReports = await Promise.all(
    members.map(async (one) => ({ ...one, report: await driver.peers.requestReport(one.name) })),
  );
  let source: AdoptionSource | undefined;
  let voters = 0;
  for (const { id, role, report, ...member } of membersWithReports) {
    if (typeof report === "string" || report.id !== id || report.cluster === undefined) continue;
    // A member of such an old version would stop at the first entry of the adoption.
    if (isTooOld(report)) throw failed(upgradeAdvice(member.name));
    // `epoch` identifies the current run of the member's process.
    if (member.name === name) source = { id, name, epoch: report.epoch };
    if (role === "voter") voters++;
  }
  if (source === undefined) throw failed(`"${name}" is not reachable, or has no data`);
  if (2 * voters <= votersIn(members).length) throw failed("this member cannot reach a majority of the voters");
  return source;
}

function nextTick({ context, requests }: Parts, signal: Signal): Promise<void> {
  return requests.open(0, signal, (request) => {
    const timer = context.ports.clock.after(context.settings.tickMs, () => requests.resolve(request, undefined));
    request.onEnd = () => timer.cancel();
  });
}

function failed(problem: string): ReplicaError {
  return new ReplicaError("replica/adoption-failed", `no state was changed: ${problem}`);
}
