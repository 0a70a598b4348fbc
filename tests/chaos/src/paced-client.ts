import { setTimeout as sleep } from "node:timers/promises";
import { MemberClient } from "@quorate/tests-crash";

/** Waits before each read and put, so that the process has CPU time left for its peer proxies. */
export class PacedClient extends MemberClient {
  readonly #pauseMs: number;

  constructor(port: number, pauseMs: number) {
    super(port);
    this.#pauseMs = pauseMs;
  }

  override async get(...words: Parameters<MemberClient["get"]>): ReturnType<MemberClient["get"]> {
    await sleep(this.#pauseMs);
    return super.get(...words);
  }

  override async put(...words: Parameters<MemberClient["put"]>): Promise<number> {
    await sleep(this.#pauseMs);
    return super.put(...words);
  }
}
