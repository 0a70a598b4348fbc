import { describe, expect, it } from "vitest";
import { FlushScheduler } from "../src/flush-scheduler.js";

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe("FlushScheduler", () => {
  it("has everybody send once: at the end of the turn, or sooner when told so", async () => {
    const sent: string[] = [];
    const turnEnd = new FlushScheduler();
    const add = (name: string): void => turnEnd.add({ flush: () => void sent.push(name) });
    add("a");
    add("b");
    expect(sent).toEqual([]);
    await nextTurn();
    expect(sent).toEqual(["a", "b"]);
    add("c");
    turnEnd.flush();
    expect(sent).toEqual(["a", "b", "c"]);
    await nextTurn();
    expect(sent).toEqual(["a", "b", "c"]);
  });

  it("leaves to the next turn what comes of sending", async () => {
    const sent: string[] = [];
    const turnEnd = new FlushScheduler();
    const second = { flush: () => void sent.push("second") };
    turnEnd.add({
      flush: () => {
        sent.push("first");
        turnEnd.add(second);
      },
    });
    turnEnd.flush();
    expect(sent).toEqual(["first"]);
    await nextTurn();
    expect(sent).toEqual(["first", "second"]);
  });
});
