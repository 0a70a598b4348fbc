import type { ComponentChildren, HTMLAttributes, RefObject } from "preact";
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Position, positionAfterScroll, scrolledTo, elementHeight } from "./scroll-map.js";

/** The number of rows that are rendered beyond each edge of the viewport. */
const overscanRows = 8;

type VirtualListProps = Readonly<{
  count: number;
  /** All rows have the same height, which grows from this to that of the tallest row that has been rendered. */
  rowHeightMin: number;
  /** Renders `count` rows from index `first`, each as one element. */
  render: (first: number, count: number) => ComponentChildren;
  /** Called when the range of rendered rows changes. */
  onRangeChange?: (first: number, count: number) => void;
  /** Whenever this index changes, its row is scrolled into view. */
  showRow?: number | undefined;
}> &
  Omit<HTMLAttributes<HTMLDivElement>, "onScroll" | "ref">;

/** A virtualized list, which renders only the rows in and near the viewport. */
export function VirtualList({
  count,
  rowHeightMin,
  render,
  onRangeChange,
  showRow,
  class: name,
  ...rest
}: VirtualListProps) {
  const element = useRef<HTMLDivElement>(null);
  const rows = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  const rowHeight = useRowHeight(rows, { rowHeightMin, width, count });
  const [viewportHeight, setView] = useState(600);
  const [position, setPosition] = useState<Position>({ top: 0, shift: 0 });
  // The latest position, for event handlers that run before the next render. `top` is the offset in the full list, and
  // `shift` is how far that exceeds the element's `scrollTop`, because a very tall list is scaled.
  const current = useRef(position);
  const height = count * rowHeight;

  const moveTo = useCallback((next: Position): void => {
    current.current = next;
    setPosition(next);
    const div = element.current;
    if (div !== null && Math.abs(div.scrollTop - (next.top - next.shift)) >= 1) div.scrollTop = next.top - next.shift;
  }, []);

  useLayoutEffect(() => {
    const div = element.current;
    if (div === null) return;
    const observer = new ResizeObserver(() => {
      setView(div.clientHeight);
      setWidth(div.offsetWidth);
    });
    observer.observe(div);
    setView(div.clientHeight);
    return () => observer.disconnect();
  }, []);

  // The same row stays at the top when the rows change their height.
  const placedRowHeight = useRef(rowHeight);
  useLayoutEffect(() => {
    const top = (current.current.top * rowHeight) / placedRowHeight.current;
    placedRowHeight.current = rowHeight;
    moveTo(scrolledTo(Math.round(top), { height, view: viewportHeight }));
  }, [rowHeight]);

  useLayoutEffect(() => {
    if (showRow === undefined) return;
    const { top } = current.current;
    const at = showRow * rowHeight;
    if (at < top) moveTo(scrolledTo(at, { height, view: viewportHeight }));
    else if (at + rowHeight > top + viewportHeight)
      moveTo(scrolledTo(at + rowHeight - viewportHeight, { height, view: viewportHeight }));
  }, [showRow]);

  const onScroll = (event: Event): void => {
    const { scrollTop } = event.currentTarget as HTMLDivElement;
    if (scrollTop === current.current.top - current.current.shift) return;
    moveTo(positionAfterScroll(current.current, { scrollTop, height, view: viewportHeight }));
  };

  const top = Math.min(position.top, Math.max(0, height - viewportHeight));
  const first = Math.max(0, Math.floor(top / rowHeight) - overscanRows);
  const shown = Math.min(count - first, Math.ceil(viewportHeight / rowHeight) + 2 * overscanRows);
  useEffect(() => onRangeChange?.(first, shown), [onRangeChange, first, shown]);
  return (
    <div ref={element} class={`long-list ${name ?? ""}`} onScroll={onScroll} {...rest}>
      <div role="presentation" style={{ height: `${elementHeight(height)}px` }}>
        <div
          ref={rows}
          class="rows"
          role="presentation"
          style={{ transform: `translateY(${first * rowHeight - position.shift}px)`, "--row-height": `${rowHeight}px` }}
        >
          {render(first, shown)}
        </div>
      </div>
    </div>
  );
}

/** The height of the tallest row so far. It is measured anew when the list changes its width or loses rows. */
function useRowHeight(
  rows: RefObject<HTMLElement | null>,
  { rowHeightMin, width, count }: { rowHeightMin: number; width: number; count: number },
): number {
  const [tallest, setTallest] = useState(0);
  const last = useRef({ width, count });
  useLayoutEffect(() => {
    const isOutdated = width !== last.current.width || count < last.current.count;
    last.current = { width, count };
    const heights = [...(rows.current?.children ?? [])].map((row) => (row as HTMLElement).offsetHeight);
    setTallest(isOutdated && tallest > 0 ? 0 : Math.max(tallest, ...heights));
  });
  return Math.max(rowHeightMin, tallest);
}
