import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** With so many unanswered requests, a connection is not read. The rest of the last read is still parsed. */
const pendingRequestsMax = 64;

/** Slows a client that pipelines HTTP/1.1 requests. Node does that only when finished responses pile up. */
export class PipelineLimiter {
  readonly #socket: Socket;
  #pendingRequests = 0;

  /** @param socket has been handed to Node's HTTP server, so that its listeners run first. */
  constructor(socket: Socket) {
    this.#socket = socket;
    // Node resumes the socket whenever a request's body is read.
    socket.on("resume", () => this.#pauseIfFull());
  }

  add(response: ServerResponse): void {
    this.#pendingRequests++;
    this.#pauseIfFull();
    response.on("close", this.#closed);
  }

  readonly #closed = (): void => {
    // While Node has paused the socket for unsent responses, it must get no input. It resumes the socket itself.
    const { _paused: isPausedByNode } = this.#socket as { _paused?: boolean };
    if (this.#pendingRequests-- === pendingRequestsMax && isPausedByNode !== true) this.#socket.resume();
  };

  #pauseIfFull(): void {
    if (this.#pendingRequests >= pendingRequestsMax) this.#socket.pause();
  }
}
