import type { Clock } from "@quorate/common";
import { LeaseKeepAliveRequest } from "@quorate/proto";
import type { GrpcServices, Status, StreamCall } from "@quorate/transport";
import { identityOf } from "../members/caller-identity.js";
import { decodeOrReject } from "../members/decode.js";
import type { MemberPool } from "../members/member-pool.js";
import { type RenewingClient, SharedRenewals } from "./shared-renewals.js";

const path = "/etcdserverpb.Lease/LeaseKeepAlive";
/** The most renewals of one client that wait for a response. At this limit, reading from the client pauses. */
const waitingMax = 1_000;

/** The clients with the same credentials: their shared stream to a member, and the number of their own streams. */
type CallerGroup = { readonly renewals: SharedRenewals; streams: number };

/** Serves clients' `LeaseKeepAlive` streams. Clients with the same credentials share one stream to a member. */
export class RenewalService {
  readonly #members: MemberPool;
  readonly #clock: Clock;
  readonly #groups = new Map<string, CallerGroup>();

  constructor(ports: { members: MemberPool; clock: Clock }) {
    this.#members = ports.members;
    this.#clock = ports.clock;
  }

  register(services: GrpcServices): void {
    services.bidi(path, (call) => {
      const identity = identityOf(call.metadata);
      const groupKey = JSON.stringify(identity);
      const group = this.#groups.getOrInsertComputed(groupKey, () => ({
        renewals: this.#renewalsFor(identity),
        streams: 0,
      }));
      group.streams += 1;
      new RenewalStream(call, group.renewals, () => {
        group.streams -= 1;
        if (group.streams > 0) return;
        group.renewals.close();
        this.#groups.delete(groupKey);
      });
    });
  }

  #renewalsFor(metadata: Readonly<Record<string, string>>): SharedRenewals {
    return new SharedRenewals({
      clock: this.#clock,
      open: (hooks) => this.#members.keepStream(path, metadata, hooks),
    });
  }
}

class RenewalStream implements RenewingClient {
  readonly #call: StreamCall;
  readonly #renewals: SharedRenewals;
  readonly #onClose: () => void;
  /** The number of this client's renewals that have no response yet. */
  #waiting = 0;
  #isHalfClosed = false;
  #isClosed = false;

  constructor(call: StreamCall, renewals: SharedRenewals, onClose: () => void) {
    this.#call = call;
    this.#renewals = renewals;
    this.#onClose = onClose;
    call.onMessage((message) => this.#handleRequest(message));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#endIfDone();
    });
    call.onCancel(() => this.#close());
  }

  respond(message: Uint8Array): void {
    if (this.#isClosed) return;
    this.#call.send(message);
    this.#waiting -= 1;
    if (this.#waiting === waitingMax - 1) this.#call.resumeReading();
    this.#endIfDone();
  }

  fail(status: Status): void {
    if (this.#isClosed) return;
    this.#call.fail(status);
    this.#close();
  }

  #handleRequest(message: Uint8Array): void {
    const request = decodeOrReject(LeaseKeepAliveRequest, message, (status) => this.fail(status));
    if (request === undefined || this.#isClosed) return;
    this.#waiting += 1;
    if (this.#waiting === waitingMax) this.#call.pauseReading();
    this.#renewals.renew(request.ID, this);
  }

  #endIfDone(): void {
    if (!this.#isHalfClosed || this.#waiting > 0 || this.#isClosed) return;
    this.#call.end();
    this.#close();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose();
  }
}
