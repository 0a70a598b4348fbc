import { Metadata } from "@grpc/grpc-js";
import type { MessageCodec } from "@quorate/proto";
import type { MemberProcess } from "@quorate/tests-harness";
import { GrpcSession } from "../api/grpc-session.js";

const timeoutMs = 60_000;

/** A member that answers. */
export class Asked {
  readonly #session: GrpcSession;

  constructor(member: MemberProcess) {
    this.#session = new GrpcSession(`127.0.0.1:${member.clientPort}`);
  }

  /** Makes a call, as "KV/Put". @throws Error with the member's words */
  async must<Q extends object, A extends object>(
    method: string,
    codecs: readonly [MessageCodec<Q>, MessageCodec<A>],
    request: Partial<Q>,
  ): Promise<A> {
    const rpc = `etcdserverpb.${method}`;
    const response = await this.#session.unary(rpc, codecs[0].encode(request), { metadata: new Metadata(), timeoutMs });
    if (response.kind === "error") throw new Error(`${method}: ${response.error.message}`);
    return codecs[1].decode(response.bytes);
  }

  close(): void {
    this.#session.close();
  }
}
