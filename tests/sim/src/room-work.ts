import type { MemberId } from "@quorate/common";
import {
  AuthEnableRequest,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
  Permission,
  Permission_Type,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from "@quorate/proto";
import type { Caller } from "./call.js";
import type { ClientWork } from "./client-work.js";
import type { RoomAction } from "./plan.js";
import { SimFailure } from "./sim-failure.js";
import type { CallEnd, SimWorld } from "./sim-world.js";
import { latin1 } from "./truth.js";
import { bytesOf } from "./wire.js";

/** Keys that somebody else may read at first. */
export const roomCount = 5;
const roomKey = (room: number): string => `r${room}`;
const failedPrecondition = 9;
const unauthenticated = 16;
/** Shows its certificate. */
const guest: Caller = { certificateName: "guest" };
const password = "a word";

/**
 * Rights under trouble. The cluster's own clients come as root; a guest may read a few keys, the rooms, and loses one after the other. What is written to a room after
 * that is a secret: if a guest ever reads or hears of one, at whatever member and by whatever request, the run has failed.
 */
export class RoomWork {
  readonly #world: SimWorld;
  readonly #clients: ClientWork;
  readonly #closed = new Set<number>();
  readonly #secrets = new Set<string>();
  /** Of the guest who logs in with a password. */
  #token: string | undefined;
  /** Answers that guests were given, and requests that were denied. */
  counts = { heard: 0, denied: 0 };

  constructor(world: SimWorld, clients: ClientWork) {
    this.#world = world;
    this.#clients = clients;
  }

  /** Lets guests in and turns authorization on, while nothing troubles the cluster. @param advance lets time pass. */
  async begin(advance: (ms: number) => Promise<void>): Promise<void> {
    const ask = async (method: string, message: Uint8Array): Promise<void> => {
      let end: CallEnd | undefined;
      this.#world.unary(this.#world.pick(0), `/etcdserverpb.Auth/${method}`, message, (given) => {
        end = given;
      });
      while (end === undefined) await advance(1);
      if (!("message" in end)) throw new SimFailure("users can be added", `${method}: ${JSON.stringify(end)}`);
    };
    await ask("RoleAdd", AuthRoleAddRequest.encode({ name: "guest" }));
    for (let room = 0; room < roomCount; room++) {
      const perm = Permission.create({ permType: Permission_Type.READ, key: bytesOf(roomKey(room)) });
      await ask("RoleGrantPermission", AuthRoleGrantPermissionRequest.encode({ name: "guest", perm }));
    }
    for (const [name, role] of [
      ["guest", "guest"],
      ["root", "root"],
    ] as const) {
      await ask("UserAdd", AuthUserAddRequest.encode({ name, password }));
      await ask("UserGrantRole", AuthUserGrantRoleRequest.encode({ user: name, role }));
    }
    await ask("AuthEnable", AuthEnableRequest.encode({}));
    for (let room = 0; room < roomCount; room++) this.#watch(room);
  }

  run(at: MemberId, action: RoomAction): void {
    switch (action.kind) {
      case "write-room":
        return this.#write(at, action.room);
      case "close-room":
        return this.#close(at, action.room, 20);
      case "read-room":
        return this.#read(at, action);
    }
  }

  /** What is written once nobody may read it any more is a secret. */
  #write(at: MemberId, room: number): void {
    const value = this.#clients.putAt(at, roomKey(room), () => {});
    if (this.#closed.has(room)) this.#secrets.add(value);
  }

  /** Takes the right to a room away, again and again until it is certain that it is gone. */
  #close(at: MemberId, room: number, tries: number): void {
    const message = AuthRoleRevokePermissionRequest.encode({ role: "guest", key: bytesOf(roomKey(room)) });
    this.#world.unary(at, "/etcdserverpb.Auth/RoleRevokePermission", message, (end) => {
      const isGone = "message" in end || ("status" in end && end.status.code === failedPrecondition);
      this.#world.note(`room ${room} ${isGone ? "is closed" : "may be open"}`);
      if (isGone) this.#closed.add(room);
      else if (tries > 0)
        this.#world.cluster.clock.after(300, () => this.#close(this.#world.pick(tries), room, tries - 1));
    });
  }

  #read(at: MemberId, action: Extract<RoomAction, { kind: "read-room" }>): void {
    const caller = action.by === "certificate" ? guest : { token: this.#token ?? "none" };
    const range = RangeRequest.create({ key: bytesOf(roomKey(action.room)), serializable: action.isSerializable });
    const operation = { request: { kind: "requestRange", value: range } } as const;
    const path = action.isNested ? "Txn" : "Range";
    const nested = { request: { kind: "requestTxn", value: TxnRequest.create({ success: [operation] }) } } as const;
    const message = action.isNested ? TxnRequest.encode({ success: [nested] }) : RangeRequest.encode(range);
    const ended = (end: CallEnd): void => {
      if ("status" in end && end.status.code === unauthenticated) return this.#logIn(at);
      if (!("message" in end)) {
        if ("status" in end) this.counts.denied += 1;
        return;
      }
      this.counts.heard += 1;
      const response = action.isNested ? TxnResponse.decode(end.message) : RangeResponse.decode(end.message);
      this.#mustKnowNothing(at, valuesIn(response));
    };
    this.#world.unary(at, `/etcdserverpb.KV/${path}`, message, ended, { caller });
  }

  #logIn(at: MemberId): void {
    const message = AuthenticateRequest.encode({ name: "guest", password });
    this.#world.unary(at, "/etcdserverpb.Auth/Authenticate", message, (end) => {
      if ("message" in end) this.#token = AuthenticateResponse.decode(end.message).token;
    });
  }

  /** Listens at a room for ever, at one member after the other, also when it has been sent away. */
  #watch(room: number): void {
    const { random, cluster } = this.#world;
    const at = this.#world.pick(random.integer(0, 59));
    const again = (): void => void cluster.clock.after(random.integer(50, 500), () => this.#watch(room));
    const client = {
      message: (bytes: Uint8Array) => {
        const { events, canceled } = WatchResponse.decode(bytes);
        this.counts.heard += events.length;
        this.#mustKnowNothing(
          at,
          events.map(({ kv }) => latin1(kv?.value ?? new Uint8Array(0))),
        );
        if (!canceled) return;
        this.counts.denied += 1;
        stream.close();
        again();
      },
      ended: again,
    };
    const stream = this.#world.stream(at, "/etcdserverpb.Watch/Watch", client, guest);
    const value = WatchCreateRequest.create({
      key: bytesOf(roomKey(room)),
      startRevision: random.chance(0.5) ? 0n : 1n,
    });
    stream.write(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
  }

  #mustKnowNothing(at: MemberId, values: readonly string[]): void {
    const secret = values.find((value) => this.#secrets.has(value));
    if (secret !== undefined) throw new SimFailure("rights hold", `a guest was told ${secret} by ${at}`);
  }
}

/** All values that an answer holds, at any depth. */
function valuesIn(response: unknown): string[] {
  if (response instanceof Uint8Array) return [latin1(response)];
  if (typeof response !== "object" || response === null) return [];
  return Object.values(response).flatMap(valuesIn);
}
