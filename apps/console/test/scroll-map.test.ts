import { describe, expect, it } from "vitest";
import { type Position, positionAfterScroll, scrolledTo, elementHeight } from "../src/components/scroll-map.js";

const view = 600;
const start: Position = { top: 0, shift: 0 };

describe("scrolled", () => {
  it("leaves short lists alone", () => {
    expect(positionAfterScroll(start, { scrollTop: 123, height: 5000, view })).toEqual({ top: 123, shift: 0 });
  });

  const height = 28_000_000;
  const last = elementHeight(height) - view;

  it("goes through all of a long list with the bar", () => {
    expect(positionAfterScroll(start, { scrollTop: last, height, view }).top).toBe(height - view);
    expect(positionAfterScroll(start, { scrollTop: last / 2, height, view }).top).toBe((height - view) / 2);
  });

  it("moves a long list pixel by pixel with the wheel, from one end to the other and back", () => {
    for (const [from, step, end] of [
      [0, 500, height - view],
      [height - view, -500, 0],
    ] as const) {
      let position = scrolledTo(from, { height, view });
      let steps = 0;
      let longest = 0;
      while (position.top !== end && steps < 100_000) {
        const scrollTop = Math.min(last, Math.max(0, position.top - position.shift + step));
        const next = positionAfterScroll(position, { scrollTop, height, view });
        longest = Math.max(longest, Math.abs(next.top - position.top));
        position = next;
        steps += 1;
      }
      expect(position.top).toBe(end);
      expect(longest).toBeLessThanOrEqual(501);
      expect(steps).toBeLessThan(height / 500 + 100);
    }
  });
});
