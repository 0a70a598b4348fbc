import type { Clock, LeaseId } from "@quorate/common";
import type { Caller } from "@quorate/core/contract";
import { MvccError } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import { Code } from "@quorate/transport";
import type { AuditEvent, AuditedRequest, Outcome } from "./call-auditor.js";
import type { AuditFilter } from "./filter.js";
import { type AuditedRange, allKeys, rangeOf, rangesMax, shownRange } from "./key-ranges.js";
import { loginMethod, type RequestFacts, shownText } from "./methods.js";

type AuditLogPorts = Readonly<{
  clock: Pick<Clock, "wallMs">;
  state: Readonly<{
    auth: Pick<MemberState["auth"], "isEnabled" | "identify">;
    mvcc: Pick<MemberState["mvcc"], "leasedKeys">;
  }>;
  filter: Pick<AuditFilter, "admits">;
  write(wallMs: number, fields: Readonly<Record<string, unknown>>): void;
}>;

type OpenRequest = Readonly<{ request: AuditedRequest; wallMs: number; user: string | undefined; facts: RequestFacts }>;

const codeNames: ReadonlyMap<number, string> = new Map(Object.entries(Code).map(([name, code]) => [code, name]));

/**
 * Turns the events of one thread into lines. It runs on the main thread, which alone knows the users of tokens and the
 * keys of leases.
 */
export class AuditLog {
  readonly #ports: AuditLogPorts;
  readonly #open = new Map<number, OpenRequest>();

  constructor(ports: AuditLogPorts) {
    this.#ports = ports;
  }

  receive(event: AuditEvent): void {
    if ("outcome" in event) return this.#finish(event.id, event.outcome);
    const { id, caller, facts } = event;
    const { lease } = facts;
    this.#open.set(id, {
      request: event,
      wallMs: this.#ports.clock.wallMs(),
      user: this.#userOf(caller),
      facts: lease === undefined ? facts : { ...facts, [lease.access]: this.#keysOf(lease.id as LeaseId) },
    });
  }

  #finish(id: number, { code, error, revision }: Outcome): void {
    const { request, wallMs, facts, user: firstUser } = this.#open.get(id) as OpenRequest;
    this.#open.delete(id);
    const { method, address, certificate, caller } = request;
    const hasLoggedIn = method === loginMethod && code === Code.OK;
    // A token from another member may have become known while the request waited.
    const user = hasLoggedIn ? (facts.fields?.name as string | undefined) : (firstUser ?? this.#userOf(caller));
    if (!this.#ports.filter.admits(facts, user)) return;
    this.#ports.write(wallMs, {
      user: shownText(user ?? ""),
      address,
      certificate: certificate && shownText(certificate),
      method,
      read: facts.read?.length ? facts.read.map(shownRange) : undefined,
      write: facts.write?.length ? facts.write.map(shownRange) : undefined,
      request: facts.fields,
      revision,
      outcome: codeNames.get(code) ?? "Unknown",
      error,
    });
  }

  /** As for permissions, a token takes precedence over a certificate, even if it is invalid. */
  #userOf({ token, certificateName }: Caller): string | undefined {
    const { auth } = this.#ports.state;
    if (!auth.isEnabled) return undefined;
    return token === undefined ? certificateName : auth.identify(token)?.user;
  }

  /** A lease can have millions of keys, so one range stands for all after the first ones. */
  #keysOf(lease: LeaseId): AuditedRange[] {
    const ranges: AuditedRange[] = [];
    try {
      for (const key of this.#ports.state.mvcc.leasedKeys(lease)) {
        if (ranges.length === rangesMax) return [...ranges, { ...allKeys, key: rangeOf(key).key, isWidened: true }];
        ranges.push(rangeOf(key));
      }
      return ranges;
    } catch (error) {
      if (!(error instanceof MvccError)) throw error;
      return [{ ...allKeys, isWidened: true }]; // The request meets the same error, and reports it.
    }
  }
}
