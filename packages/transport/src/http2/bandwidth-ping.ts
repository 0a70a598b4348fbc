/** The payload of the pings with which grpc-go estimates a connection's bandwidth-delay product. */
export const bandwidthPingPayload: Buffer = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);

/** The shortest time for which such a ping's acknowledgement is delayed. */
const delayMs = 100;

/**
 * Delays the acknowledgement of grpc-go's bandwidth pings. That client pings after every response or event unless a ping
 * is unacknowledged, so a prompt acknowledgement would cost each of them a wake-up, a read and a write at both ends.
 *
 * The client uses the pings only to widen its flow-control window. So they are acknowledged at once whenever output has
 * had to wait since the last acknowledgement. Keep-alive pings have another payload, and are never delayed.
 */
export class BandwidthPing {
  /** When the delayed acknowledgement is due. Infinite while there is none. */
  dueMs: number = Number.POSITIVE_INFINITY;
  private hasOutputWaited = false;

  /** A ping has arrived, whose payload begins at `start`. @returns true if its acknowledgement is delayed. */
  tryDelay(bytes: Buffer, start: number, nowMs: number): boolean {
    if (this.dueMs !== Number.POSITIVE_INFINITY) return false;
    if (bandwidthPingPayload.compare(bytes, start, start + bandwidthPingPayload.length) !== 0) return false;
    this.dueMs = nowMs + delayMs;
    return true;
  }

  /**
   * @param isOutputWaiting response bytes wait for a window or for the socket.
   * @returns true if the delayed acknowledgement must be written now.
   */
  takeDue(nowMs: number, isOutputWaiting: boolean): boolean {
    const isPending = this.dueMs !== Number.POSITIVE_INFINITY;
    const isDue = isPending && (isOutputWaiting || this.hasOutputWaited || nowMs >= this.dueMs);
    this.hasOutputWaited = isOutputWaiting || (this.hasOutputWaited && !isDue);
    if (isDue) this.dueMs = Number.POSITIVE_INFINITY;
    return isDue;
  }
}
