/**
 * The scroll position of a virtualized list. `top` is the offset in the full list, and `top - shift` is the element's
 * `scrollTop`.
 */
export type Position = Readonly<{ top: number; shift: number }>;

/** Browsers cap an element's height at about 17 to 33 million pixels, which a million rows exceed. */
const heightMax = 10_000_000;
/** The scrollbar is corrected when it drifts this many pixels from its proportional position. */
const driftMax = 200_000;

export function elementHeight(height: number): number {
  return Math.min(height, heightMax);
}

/**
 * Computes the position after a scroll event. A list taller than `heightMax` is scaled: dragging the scrollbar moves
 * proportionally through the whole list, whereas small steps move it by exactly the scrolled pixels.
 * @param scrollTop the element's current `scrollTop`. `height` is that of the full list, and `view` that of the
 * viewport.
 * @returns the new position. The caller must set the element's `scrollTop` to `top - shift`.
 */
export function positionAfterScroll(
  before: Position,
  { scrollTop, height, view }: { scrollTop: number; height: number; view: number },
): Position {
  // The height of the scrolled element, which is less than that of the list if the list is scaled.
  const shown = elementHeight(height);
  if (shown === height) return { top: scrollTop, shift: 0 };
  const ratio = (height - view) / (shown - view);
  const step = scrollTop - (before.top - before.shift);
  if (Math.abs(step) >= view) return positionAt(scrollTop * ratio, scrollTop, height - view);
  const top = Math.min(height - view, Math.max(0, before.top + step));
  const ideal = proportionalScrollTop(top, { height, view });
  const isNearEdge = Math.min(scrollTop, shown - view - scrollTop) < view;
  const isWithinDrift = Math.abs(ideal - scrollTop) < (isNearEdge ? 1 : driftMax);
  return positionAt(top, isWithinDrift ? scrollTop : ideal, height - view);
}

/**
 * The proportional `scrollTop` for an offset. The first and last viewport are not scaled, so that small steps reach
 * both ends.
 */
function proportionalScrollTop(top: number, { height, view }: { height: number; view: number }): number {
  // `last` is the largest `scrollTop`, and `left` is the distance from `top` to the largest offset in the list.
  const last = elementHeight(height) - view;
  const left = height - view - top;
  if (top <= view) return top;
  if (left <= view) return last - left;
  return Math.min(last - view, Math.max(view, (top * last) / (height - view)));
}

function positionAt(top: number, scrollTop: number, topMax: number): Position {
  const rounded = Math.round(Math.min(topMax, Math.max(0, top)));
  return { top: rounded, shift: rounded - Math.round(scrollTop) };
}

/** The position that scrolls to an offset in the full list. */
export function scrolledTo(top: number, { height, view }: { height: number; view: number }): Position {
  const reachable = Math.min(Math.max(0, height - view), Math.max(0, top));
  if (elementHeight(height) === height) return { top: reachable, shift: 0 };
  return positionAt(reachable, proportionalScrollTop(reachable, { height, view }), height - view);
}
