import {
  type ClientError,
  createClient,
  type Client,
  type Entry,
  everything,
  type HeldLease,
  type Leadership,
  type Lock,
} from "@quorate/client";
import { killMembers, MemberProcess } from "@quorate/tests-harness";
import { afterAll, describe, expect, it } from "vitest";
import { readCase } from "../../src/index.js";
import { testdata } from "../replay/expectations.js";

// What the Lock and Election services of etcd were recorded to do, done by our client library, which takes the same steps itself and
// needs neither service. What stands in the store after each step has to be the same, revisions included.
// One difference is deliberate: a second call with the same lease waits. The replay uses the lock or leadership that it has instead.

const cases = [
  "api/lock/basics",
  "api/lock/expiry",
  "api/lock/holder_key_put",
  "api/lock/wait_lease_lost",
  "api/election/basics",
  "api/election/expiry",
  "api/election/wait",
];

type Fields = { readonly [name: string]: unknown };
type Leader = { readonly name: string; readonly key: string; readonly rev: number; readonly lease: number };
type Step = {
  readonly rpc?: string;
  readonly request?: Fields;
  readonly response?: Fields;
  readonly error?: { readonly message: string };
  readonly open?: string;
  readonly silent?: string;
  readonly for_ms?: number;
  readonly drain?: string;
  readonly expect?: string;
  readonly cancel?: string;
  readonly sleep_ms?: number;
  readonly messages?: readonly Fields[];
  readonly status?: { readonly message: string };
};

/** A call that was left waiting. */
type Waiting = {
  readonly controller: AbortController;
  readonly answer: Promise<Fields | ClientError>;
  isOver: boolean;
  readonly leaders?: AsyncIterator<Fields>;
};

const notOurs: Fields = { isNotOurs: true };
const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

class Replay {
  readonly #client: Client;
  readonly #leases = new Map<number, HeldLease>();
  readonly #locks = new Map<string, Lock>();
  readonly #leaderships = new Map<string, Leadership>();
  readonly #waiting = new Map<string, Waiting>();

  constructor(client: Client) {
    this.#client = client;
  }

  async run(step: Step): Promise<void> {
    if (step.sleep_ms !== undefined) await pause(step.sleep_ms);
    else if (step.open !== undefined) this.#open(step.open, step);
    else if (step.silent !== undefined) {
      await pause(step.for_ms ?? 0);
      expect(this.#waiting.get(step.silent)?.isOver, `${step.silent} has to wait`).toBe(false);
    } else if (step.cancel !== undefined) await this.#cancel(step.cancel);
    else if (step.drain !== undefined) await this.#drain(step.drain, step);
    else if (step.expect !== undefined) {
      const leaders = this.#waiting.get(step.expect)?.leaders;
      for (const { kv } of step.messages ?? []) expect((await leaders?.next())?.value).toMatchObject(kv as Fields);
    } else await this.#call(step);
  }

  #open(name: string, { rpc = "", request = {} }: Step): void {
    const controller = new AbortController();
    const { signal } = controller;
    if (rpc.endsWith("/Observe")) {
      const leaders = this.#observe(String(request.name), signal);
      this.#waiting.set(name, { controller, isOver: false, leaders, answer: new Promise(() => {}) });
      return;
    }
    const response = this.#ask(rpc, request, signal).catch((error: unknown) => error as ClientError);
    const waiting: Waiting = { controller, answer: response, isOver: false };
    void response.then(() => {
      waiting.isOver = true;
    });
    this.#waiting.set(name, waiting);
  }

  async #cancel(name: string): Promise<void> {
    const waiting = this.#waiting.get(name);
    waiting?.controller.abort();
    if (waiting?.leaders === undefined) await waiting?.answer;
  }

  async #drain(name: string, { messages = [], status }: Step): Promise<void> {
    const response = await this.#waiting.get(name)?.answer;
    if (status?.message === "") expect(response).toMatchObject(withoutHeader(messages[0] ?? {}));
    // "mutex: session is expired"
    else expect(response).toMatchObject({ code: "client/lock-lost" });
  }

  async #call({ rpc = "", request = {}, response, error }: Step): Promise<void> {
    const result = await this.#ask(rpc, request, undefined).catch((caught: unknown) => caught);
    if (result === notOurs) return;
    if (error?.message === "election: no leader") expect(result).toEqual({});
    else if (error !== undefined) expect(result).toMatchObject({ code: "client/not-leader" });
    else if (rpc.endsWith("/Range")) expect(result).toEqual(withoutHeader(response ?? {}));
    else expect(result).toMatchObject(withoutHeader(response ?? {}));
  }

  /** @returns the fields of the recorded answer that the library has; `notOurs` for what it cannot be asked. */
  async #ask(rpc: string, request: Fields, signal: AbortSignal | undefined): Promise<Fields> {
    const { name, lease: leaseId, value = "", key = "" } = request as Record<string, string & number>;
    const lease = this.#leases.get(Number(leaseId));
    switch (rpc.split("/")[1]) {
      case "LeaseGrant": {
        const id = Number(request.ID);
        await this.#client.leases.grant(Number(request.TTL), { id: BigInt(id) });
        const held = await this.#client.leases.keepAlive(BigInt(id), { onLost: () => {} });
        held.abandon(); // leases of the cases are renewed by nobody
        this.#leases.set(id, held);
        return request;
      }
      case "LeaseRevoke":
        await this.#client.leases.revoke(BigInt(Number(request.ID)));
        return {};
      case "Put":
        await this.#client.text.put(key, value, request.ignore_lease === true ? { keepLease: true } : {});
        return {};
      case "DeleteRange":
        await this.#client.text.delete(key);
        return { deleted: 1 };
      case "Range":
        return this.#everything(key);
      case "Lock": {
        const held = `${name}/${lease?.id.toString(16)}`;
        if (this.#locks.has(held)) return { key: held };
        const lock = await this.#client.lock(name ?? "", { lease, signal });
        this.#locks.set(text(lock.key), lock);
        return { key: text(lock.key) };
      }
      case "Unlock":
        await this.#locks.get(key)?.release();
        this.#locks.delete(key);
        return key === "" ? notOurs : {};
      case "Leader": {
        const leader = await this.#client.election(name ?? "").leader();
        return leader === undefined ? {} : { kv: fieldsOf({ ...leader, key: `${name}/${leader.key}` }) };
      }
      case "Campaign": {
        if (lease === undefined) return notOurs;
        const id = `${name}/${lease.id.toString(16)}`;
        const entry = await this.#client.text.get(id);
        const won = this.#leaderships.get(`${id} ${entry?.createRevision}`);
        if (entry?.value !== value) await won?.proclaim(value);
        const leadership = won ?? (await this.#client.election(name ?? "").campaign(lease, value, { signal }));
        this.#leaderships.set(`${id} ${leadership.revision}`, leadership);
        return { leader: { name, key: id, rev: Number(leadership.revision), lease: Number(lease.id) } };
      }
      default: {
        const leader = request.leader as Leader;
        const leadership = this.#leaderships.get(`${leader.key} ${leader.rev}`);
        if (leadership === undefined) return notOurs;
        if (rpc.endsWith("/Resign")) await leadership.resign();
        else await leadership.proclaim(value);
        return {};
      }
    }
  }

  async #everything(key: string): Promise<Fields> {
    const { entries } = await this.#client.text.read(key === "\u0000" ? everything : key);
    return entries.length === 0 ? {} : { kvs: entries.map(fieldsOf), count: entries.length };
  }

  async *#observe(name: string, signal: AbortSignal): AsyncGenerator<Fields, void> {
    for await (const leader of this.#client.election(name).observe({ signal })) {
      yield fieldsOf({ ...leader, key: `${name}/${leader.key}` });
    }
  }
}

/** An entry as the cases have it: without what is empty or zero. */
function fieldsOf(entry: Entry<string, string | Uint8Array>): Fields {
  const fields = {
    key: entry.key,
    create_revision: Number(entry.createRevision),
    mod_revision: Number(entry.modRevision),
    version: Number(entry.version),
    value: typeof entry.value === "string" ? entry.value : text(entry.value),
    lease: Number(entry.lease),
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== "" && value !== 0));
}

function withoutHeader({ header: _header, ...rest }: Fields): Fields {
  return rest;
}

describe("locks and elections of the client library", () => {
  afterAll(killMembers);

  for (const name of cases) {
    it(`do what etcd's services do: ${name}`, async () => {
      await using member = await MemberProcess.launch();
      await using client = createClient({ endpoints: member.clientUrl });
      const replay = new Replay(client);
      for (const step of JSON.parse(readCase(testdata, name)).steps as Step[]) await replay.run(step);
    });
  }
});
