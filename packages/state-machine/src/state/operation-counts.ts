/** Store operations since the start, counted as etcd's `etcd_mvcc_*_total` count them. They never affect apply. */
export class OperationCounts {
  /** Without Range requests and watches, which are counted where they are served. */
  ranges = 0;
  deletes = 0;
  /** Store transactions with more than one operation, whatever request has caused them. */
  txns = 0;

  /** Counts what etcd does in one transaction of its store. */
  add(ranges: number, puts: number, deletes: number): void {
    this.ranges += ranges;
    this.deletes += deletes;
    if (ranges + puts + deletes > 1) this.txns++;
  }
}
