import type { MemberId } from "@quorate/common";
import { formatGoDuration, messageOf } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import type { RpcCall } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { fromJson, toJson, WitnessClient } from "@quorate/core/witness";
import { WitnessAddResponse, WitnessRemoveResponse } from "@quorate/proto";
import { MemberCondition } from "@quorate/proto/internal";
import { type Fault, findWitnessError, type WitnessAddress } from "@quorate/state-machine";
import { evaluateProbes, type ProbeResult, probe } from "./probe.js";
import type { WitnessStatus } from "./status.js";

/** The timeout of one call to the object store. It is long, since the first call loads the store's client code. */
const callTimeoutMs = 5000;
/** A probe, which tests whether a store is fit to be a witness, makes four calls in a row. */
const probeTimeoutMs = 5 * callTimeoutMs;
/** A healthy voter applies an entry within this time. */
const applyGraceMs = 500;
/**
 * How long the response to an addition waits for the first check that the witness is usable, and the pause before it
 * repeats a failed one.
 */
const firstCheck = { waitMs: 1500, pauseMs: 50 };
const urlLengthMax = 1024;

export type AttachCore = CoreView<
  | "state"
  | "progress"
  | "requests"
  | "headers"
  | "applyMonitor"
  | "witness"
  | "changeMembers"
  | "capabilities"
  | "peerRequests"
  | "otherMembers"
>;
/** The membership change to propose, in which an undefined witness means a removal, or the reason for rejecting it. */
type Plan = Readonly<{ witness: WitnessAddress | undefined } | { fault: Fault }>;

const reject = (reason: string): Plan => ({ fault: { code: "server/witness-refused", reason } });

/**
 * Adds and removes the witness: an object store whose records name the voters that have all acknowledged writes. One of
 * two voters may serve alone after a claim, which is a record that names only itself.
 */
export class WitnessMembership {
  readonly #core: AttachCore;
  readonly #status: Pick<WitnessStatus, "check">;

  constructor(core: AttachCore, status: Pick<WitnessStatus, "check">) {
    this.#core = core;
    this.#status = status;
    core.peerRequests.register(PeerRequestKind.witnessProbe, async (payload) => {
      const address = fromJson<WitnessAddress>(payload);
      if (!/^[0-9a-f]{32}$/.test(address.id)) throw new Error("the witness's ID is malformed");
      // The members can disagree about the witness if one of them has meanwhile run a release without witnesses.
      if ((await core.applyMonitor.catchUp()) && core.state.membership.witness !== undefined)
        return toJson({ error: "it still has another one; send the removal to that member" });
      return toJson(await this.#withClient(address, (client) => this.#probe(client)));
    });
  }

  add(call: RpcCall<{ url: string }>): void {
    this.#change(call, this.#planAddition(call.request.url), async () => {
      await this.#awaitFirstCheck();
      return WitnessAddResponse.encode({});
    });
  }

  remove(call: RpcCall<unknown>): void {
    this.#change(call, this.#planRemoval(), async () => {
      // `retired` resolves after the attempt to write the witness's final record, with the error if that has failed.
      const error = await this.#core.witness.retired;
      const warning =
        error === undefined ? "" : `the witness is removed, but its final record is not written: ${error}`;
      return WitnessRemoveResponse.encode({ warning });
    });
  }

  /** Proposes the change that `planning` yields. Once it is applied, `respond` produces the response's payload. */
  #change({ serial, trace }: RpcCall<unknown>, planning: Promise<Plan>, respond: () => Promise<Uint8Array>): void {
    const { requests, headers, changeMembers } = this.#core;
    let isWanted = true;
    const cancel = (): void => {
      isWanted = false;
      changeMembers.cancel(serial);
    };
    requests.register(serial, { isAbandonable: true, cancel });
    requests.waits?.begin(serial, "core.wait-witness");
    void planning.then((plan) => {
      requests.waits?.end(serial);
      if (!isWanted) return;
      if ("fault" in plan) return requests.fail(serial, plan.fault);
      const applied = async (outcome: Readonly<{ kind: "done" } | { fault: Fault }>): Promise<void> => {
        if ("fault" in outcome) return requests.fail(serial, outcome.fault);
        requests.waits?.begin(serial, "core.wait-witness");
        const response = await respond();
        if (isWanted) requests.respond(serial, [headers.current(), response]);
      };
      changeMembers.propose(serial, { kind: "witness", ...plan }, (outcome) => void applied(outcome), trace);
    });
  }

  /**
   * Delays the response until the witness is usable: a member cannot claim before its first check has passed, and an
   * operator may stop the other one right after the response.
   */
  async #awaitFirstCheck(): Promise<void> {
    const pause = (ms: number) => new Promise<void>((resolve) => this.#core.ports.clock.after(ms, resolve));
    let isWaiting = true;
    const repeat = async (): Promise<void> => {
      while (isWaiting && !(await this.#status.check()).redundant) await pause(firstCheck.pauseMs);
    };
    await Promise.race([repeat(), pause(firstCheck.waitMs)]);
    isWaiting = false;
  }

  async #planAddition(url: string): Promise<Plan> {
    const { state, progress, applyMonitor, otherMembers, ports } = this.#core;
    if (url.length > urlLengthMax) return reject(`its URL is longer than ${urlLengthMax} characters`);
    if (state.compatibility.isMigrating) return reject("the migration from etcd is not finished");
    if (!(await applyMonitor.catchUp())) return reject("the cluster has no quorum; both members must be running");
    const fault = findWitnessError(state.membership);
    if (fault !== undefined) return { fault };
    const unsupported = this.#whyUnsupported();
    if (unsupported !== undefined) return reject(unsupported);

    const address = { url, id: Buffer.from(ports.random.bytes(16)).toString("hex") };
    const members = state.membership.voters().map(({ id }) => id);
    const position = progress.applied;
    return this.#withClient(address, async (client) => {
      const results = await Promise.all(
        members.map(async (id) => ({
          member: otherMembers.nameOf(id),
          result: await (id === state.member ? this.#probe(client) : this.#probeAt(id, address)),
        })),
      );
      const unfitReason = evaluateProbes(results);
      if (unfitReason !== undefined) return reject(unfitReason);
      // If the creation finds an existing record, that is from a retry of this call, since the ID is still unpublished.
      return client.append({ witness: address.id, number: 0, term: position.term, position, members }).then(
        () => ({ witness: address }),
        (error: unknown) => reject(`cannot write its first record: ${messageOf(error)}`),
      );
    });
  }

  async #planRemoval(): Promise<Plan> {
    const { state, progress, applyMonitor, capabilities, otherMembers, ports } = this.#core;
    if (!(await applyMonitor.catchUp())) return reject("the cluster has no quorum");
    if (state.membership.witness === undefined) return reject("the cluster has no witness");
    const [older] = capabilities.ofAll("witness").lacking;
    // A member of an older release would keep the witness, and use it again after its upgrade.
    if (older !== undefined) return reject(this.#whyLacking(older));
    const { index } = progress.applied;
    await new Promise<void>((resolve) => ports.clock.after(applyGraceMs, resolve));
    const conditions = await otherMembers.requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition);
    for (const { id } of state.membership.voters()) {
      const applied = conditions.find(({ member }) => member === id)?.response.appliedIndex;
      if (id === state.member || (applied ?? -1) >= index) continue;
      const fault = applied === undefined ? "does not respond" : "is behind";
      return reject(
        `member ${otherMembers.nameOf(id)} ${fault}, and without the witness every write would wait for it; repair or remove that member first`,
      );
    }
    return { witness: undefined };
  }

  #whyUnsupported(): string | undefined {
    const { capabilities, otherMembers } = this.#core;
    const { lacking, unknown } = capabilities.ofAll("witness");
    if (lacking[0] !== undefined) return this.#whyLacking(lacking[0]);
    return unknown[0] === undefined ? undefined : `member ${otherMembers.nameOf(unknown[0])} is not connected`;
  }

  #whyLacking(member: MemberId): string {
    return `member ${this.#core.otherMembers.nameOf(member)} is being repaired, or runs a release before 0.6.0`;
  }

  #probe(client: WitnessClient): Promise<ProbeResult> {
    return probe(client, this.#core.state.member.toString(16));
  }

  async #probeAt(member: MemberId, address: WitnessAddress): Promise<ProbeResult> {
    const options = { members: [member], timeoutMs: probeTimeoutMs };
    const decode = fromJson<ProbeResult>;
    const [found] = await this.#core.otherMembers.requestAll(
      PeerRequestKind.witnessProbe,
      toJson(address),
      { decode },
      options,
    );
    return found?.response ?? { error: `the member did not report within ${formatGoDuration(probeTimeoutMs)}` };
  }

  async #withClient<T>(address: WitnessAddress, work: (client: WitnessClient) => Promise<T>): Promise<T> {
    const client = new WitnessClient(address, this.#core.state, callTimeoutMs, this.#core.ports);
    return work(client).finally(() => client.close());
  }
}
