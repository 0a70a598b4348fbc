import type { Flow } from "./flows.js";

type Key = string | number;

/** A handle to a queued item, by which it is removed or charged. */
export type Ticket<Item> = {
  readonly item: Item;
  readonly lane: Share<Item>;
  isQueued: boolean;
  previous: Ticket<Item> | undefined;
  next: Ticket<Item> | undefined;
};

/**
 * A node of the tree: the root, a client, a connection, or one of a connection's queues. Only those queues have
 * tickets.
 */
class Share<Item> {
  readonly parent: Share<Item> | undefined;
  readonly key: Key;
  /** Cost that it may still incur in this round; negative for a debt. */
  credit: number;
  /** Items at or below it. */
  size = 0;
  children: Map<Key, Share<Item>> | undefined = undefined;
  /** The children form a ring, in which the one after `lastChild` is served. */
  lastChild: Share<Item> | undefined = undefined;
  sibling: Share<Item> = this;
  first: Ticket<Item> | undefined = undefined;
  last: Ticket<Item> | undefined = undefined;

  constructor(parent: Share<Item> | undefined, key: Key, credit: number) {
    this.parent = parent;
    this.key = key;
    this.credit = credit;
  }
}

/** No node is skipped for more rounds than this, however much one item has cost. */
const debtRoundsMax = 400;

/**
 * Deficit round robin on three levels: clients, their connections, and the queues of a connection. Sibling nodes get
 * equal cost, and each queue is first in, first out. Costs are charged afterwards, so they need not be known in
 * advance. A node exists only while it has items or a debt.
 * @see Shreedhar and Varghese, Efficient Fair Queuing Using Deficit Round Robin.
 */
export class FairQueue<Item> {
  readonly #quantum: number;
  readonly #root = new Share<Item>(undefined, "", 0);

  /** @param quantum the cost that a node may incur in each round. */
  constructor(quantum: number) {
    this.#quantum = quantum;
  }

  get size(): number {
    return this.#root.size;
  }

  /** The number of a flow's items, in all its queues. */
  sizeOf({ client, connection }: Flow): number {
    return this.#root.children?.get(client)?.children?.get(connection.id)?.size ?? 0;
  }

  push({ client, connection }: Flow, laneKey: Key, item: Item): Ticket<Item> {
    const lane = this.#child(this.#child(this.#child(this.#root, client), connection.id), laneKey);
    const ticket: Ticket<Item> = { item, lane, isQueued: true, previous: lane.last, next: undefined };
    if (lane.last === undefined) lane.first = ticket;
    else lane.last.next = ticket;
    lane.last = ticket;
    resize(lane, 1);
    return ticket;
  }

  /** The ticket that is due. It stays queued until it is removed. */
  peek(): Ticket<Item> | undefined {
    let share = this.#root;
    if (share.size === 0) {
      // Debts matter only while others wait.
      share.children = undefined;
      share.lastChild = undefined;
    }
    while (share.lastChild !== undefined) share = this.#dueChild(share);
    return share.first;
  }

  /** Does nothing for a ticket that has been removed before. */
  remove(ticket: Ticket<Item>): void {
    if (!ticket.isQueued) return;
    const { lane, previous, next } = ticket;
    if (previous === undefined) lane.first = next;
    else previous.next = next;
    if (next === undefined) lane.last = previous;
    else next.previous = previous;
    ticket.isQueued = false;
    ticket.previous = undefined;
    ticket.next = undefined;
    resize(lane, -1);
  }

  /** Charges a ticket's queue, connection and client. */
  charge(ticket: Ticket<Item>, cost: number): void {
    const creditMin = -debtRoundsMax * this.#quantum;
    for (let share = ticket.lane; share.parent !== undefined; share = share.parent) {
      share.credit = Math.max(share.credit - cost, creditMin);
    }
  }

  /** A new node joins at the end of the round, so new connections cannot starve old ones. */
  #child(parent: Share<Item>, key: Key): Share<Item> {
    parent.children ??= new Map();
    let child = parent.children.get(key);
    if (child !== undefined) return child;
    child = new Share(parent, key, this.#quantum);
    parent.children.set(key, child);
    if (parent.lastChild !== undefined) {
      child.sibling = parent.lastChild.sibling;
      parent.lastChild.sibling = child;
    }
    parent.lastChild = child;
    return child;
  }

  /** @param parent has at least one item. */
  #dueChild(parent: Share<Item>): Share<Item> {
    for (;;) {
      const last = parent.lastChild as Share<Item>;
      const child = last.sibling;
      if (child.credit <= 0) {
        child.credit = child === last ? this.#quantum : child.credit + this.#quantum;
        parent.lastChild = child;
      } else if (child.size > 0) return child;
      else {
        last.sibling = child.sibling;
        parent.children?.delete(child.key);
      }
    }
  }
}

function resize<Item>(lane: Share<Item>, change: number): void {
  for (let share: Share<Item> | undefined = lane; share !== undefined; share = share.parent) share.size += change;
}
