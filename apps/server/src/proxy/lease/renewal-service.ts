import type { Clock } from "@quorate/common";
import { LeaseKeepAliveRequest } from "@quorate/proto";
import type { GrpcServices, Status, StreamCall } from "@quorate/transport";
import { identityOf } from "../members/caller-identity.js";
import { decodeOr } from "../members/malformed.js";
import type { Members } from "../members/members.js";
import { type RenewingClient, SharedRenewals } from "./shared-renewals.js";

const path = "/etcdserverpb.Lease/LeaseKeepAlive";
/** The most renewals of one client that wait for a response. At this limit, reading from the client pauses. */
const waitingMax = 1_000;

type Home = { readonly renewals: SharedRenewals; streams: number };

/** Serves clients' `LeaseKeepAlive` streams. Clients with the same credentials share one stream to a member. */
export class RenewalService {
  readonly #members: Members;
  readonly #clock: Clock;
  readonly #homes = new Map<string, Home>();

  constructor(ports: { members: Members; clock: Clock }) {
    this.#members = ports.members;
    this.#clock = ports.clock;
  }

  register(services: GrpcServices): void {
    services.bidi(path, (call) => {
      const identity = identityOf(call.metadata);
      const name = JSON.stringify(identity);
      const home = this.#homes.get(name) ?? { renewals: this.#renewalsFor(identity), streams: 0 };
      this.#homes.set(name, home);
      home.streams += 1;
      new RenewalStream(call, home.renewals, () => {
        home.streams -= 1;
        if (home.streams > 0) return;
        home.renewals.close();
        this.#homes.delete(name);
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
  readonly #left: () => void;
  #waiting = 0;
  #isHalfClosed = false;
  #isGone = false;

  constructor(call: StreamCall, renewals: SharedRenewals, left: () => void) {
    this.#call = call;
    this.#renewals = renewals;
    this.#left = left;
    call.onMessage((message) => this.#take(message));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#endIfDone();
    });
    call.onCancel(() => this.#leave());
  }

  answer(message: Uint8Array): void {
    if (this.#isGone) return;
    this.#call.send(message);
    this.#waiting -= 1;
    if (this.#waiting === waitingMax - 1) this.#call.resumeReading();
    this.#endIfDone();
  }

  fail(status: Status): void {
    if (this.#isGone) return;
    this.#call.fail(status);
    this.#leave();
  }

  #take(message: Uint8Array): void {
    const request = decodeOr(LeaseKeepAliveRequest, message, (status) => this.fail(status));
    if (request === undefined || this.#isGone) return;
    this.#waiting += 1;
    if (this.#waiting === waitingMax) this.#call.pauseReading();
    this.#renewals.renew(request.ID, this);
  }

  #endIfDone(): void {
    if (!this.#isHalfClosed || this.#waiting > 0 || this.#isGone) return;
    this.#call.end();
    this.#leave();
  }

  #leave(): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#left();
  }
}
