import { until } from "@quorate/tests-harness";
import type { PatroniNode } from "./patroni-node.js";
import type { Roles } from "./patroni-cluster.js";

/** A table in PostgreSQL from which no row may ever be lost. */
export class Orders {
  readonly #committed: string[] = [];

  /** Makes the table. */
  async open(leader: PatroniNode): Promise<void> {
    await leader.query("CREATE TABLE orders (at serial PRIMARY KEY, name text)");
  }

  /** Commits a row at the leader and waits until the replica has it, with all the ones before. */
  async add(name: string, { leader, replica }: Roles): Promise<void> {
    await leader.query(`INSERT INTO orders (name) VALUES ('${name}')`);
    this.#committed.push(name);
    await this.expectAll(leader);
    await until("all orders at the replica", async () => {
      await this.expectAll(replica);
      return true;
    });
  }

  /** @throws when this node lacks an order, or has another one */
  async expectAll(node: PatroniNode): Promise<void> {
    const there = await node.query("SELECT name FROM orders ORDER BY at");
    const wanted = this.#committed.join("\n");
    if (there !== wanted) throw new Error(`${node.name} has the orders\n${there}\ninstead of\n${wanted}`);
  }
}
