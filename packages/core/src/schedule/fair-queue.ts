import type { Flow } from "./flows.js";

type Key = string | number;

/** A handle to a queued item, by which it is removed or charged. */
export type Ticket<Item> = {
  readonly item: Item;
  readonly queue: QueueNode<Item>;
  isQueued: boolean;
  previous: Ticket<Item> | undefined;
  next: Ticket<Item> | undefined;
};

/**
 * A node of the tree: the root, a client, a connection, or one of a connection's queues. Only those queues have
 * tickets.
 */
class QueueNode<Item> {
  readonly parent: QueueNode<Item> | undefined;
  readonly key: Key;
  /** Cost that it may still incur in this round; negative for a debt. */
  credit: number;
  /** Items at or below it. */
  size = 0;
  children: Map<Key, QueueNode<Item>> | undefined = undefined;
  /** The children form a ring, in which the one after `lastChild` is served. */
  lastChild: QueueNode<Item> | undefined = undefined;
  sibling: QueueNode<Item> = this;
  /** The two ends of its linked list of tickets. */
  first: Ticket<Item> | undefined = undefined;
  last: Ticket<Item> | undefined = undefined;

  constructor(parent: QueueNode<Item> | undefined, key: Key, credit: number) {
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
  readonly #root = new QueueNode<Item>(undefined, "", 0);

  /** @param quantum the cost that a node may incur in each round. */
  constructor(quantum: number) {
    this.#quantum = quantum;
  }

  get size(): number {
    return this.#root.size;
  }

  /** The number of items of a flow (one user on one connection), in all its queues. */
  sizeOf({ client, connection }: Flow): number {
    return this.#root.children?.get(client)?.children?.get(connection.id)?.size ?? 0;
  }

  push({ client, connection }: Flow, queueKey: Key, item: Item): Ticket<Item> {
    const queue = this.#child(this.#child(this.#child(this.#root, client), connection.id), queueKey);
    const ticket: Ticket<Item> = { item, queue, isQueued: true, previous: queue.last, next: undefined };
    if (queue.last === undefined) queue.first = ticket;
    else queue.last.next = ticket;
    queue.last = ticket;
    resize(queue, 1);
    return ticket;
  }

  /** The ticket that is due. It stays queued until it is removed. */
  peek(): Ticket<Item> | undefined {
    let node = this.#root;
    if (node.size === 0) {
      // Debts matter only while others wait.
      node.children = undefined;
      node.lastChild = undefined;
    }
    while (node.lastChild !== undefined) node = this.#dueChild(node);
    return node.first;
  }

  /** Does nothing for a ticket that has been removed before. */
  remove(ticket: Ticket<Item>): void {
    if (!ticket.isQueued) return;
    const { queue, previous, next } = ticket;
    if (previous === undefined) queue.first = next;
    else previous.next = next;
    if (next === undefined) queue.last = previous;
    else next.previous = previous;
    ticket.isQueued = false;
    ticket.previous = undefined;
    ticket.next = undefined;
    resize(queue, -1);
  }

  /** Charges a ticket's queue, connection and client. */
  charge(ticket: Ticket<Item>, cost: number): void {
    const creditMin = -debtRoundsMax * this.#quantum;
    for (let node = ticket.queue; node.parent !== undefined; node = node.parent) {
      node.credit = Math.max(node.credit - cost, creditMin);
    }
  }

  /** A new node joins at the end of the round, so new connections cannot starve old ones. */
  #child(parent: QueueNode<Item>, key: Key): QueueNode<Item> {
    parent.children ??= new Map();
    let child = parent.children.get(key);
    if (child !== undefined) return child;
    child = new QueueNode(parent, key, this.#quantum);
    parent.children.set(key, child);
    if (parent.lastChild !== undefined) {
      child.sibling = parent.lastChild.sibling;
      parent.lastChild.sibling = child;
    }
    parent.lastChild = child;
    return child;
  }

  /** @param parent has at least one item. */
  #dueChild(parent: QueueNode<Item>): QueueNode<Item> {
    for (;;) {
      const last = parent.lastChild as QueueNode<Item>;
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

function resize<Item>(queue: QueueNode<Item>, change: number): void {
  for (let node: QueueNode<Item> | undefined = queue; node !== undefined; node = node.parent) node.size += change;
}
