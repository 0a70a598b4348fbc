import type { ComponentChildren, HTMLAttributes } from "preact";
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Position, positionAfterScroll, scrolledTo, elementHeight } from "./scroll-map.js";

/** The number of rows that are rendered beyond each edge of the viewport. */
const overscanRows = 8;

type VirtualListProps = Readonly<{
  count: number;
  rowHeight: number;
  /** Renders `count` rows from index `first`. Each must be exactly `rowHeight` high. */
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
  rowHeight,
  render,
  onRangeChange,
  showRow,
  class: name,
  ...rest
}: VirtualListProps) {
  const element = useRef<HTMLDivElement>(null);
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
    const observer = new ResizeObserver(() => setView(div.clientHeight));
    observer.observe(div);
    setView(div.clientHeight);
    return () => observer.disconnect();
  }, []);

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
        <div role="presentation" style={{ transform: `translateY(${first * rowHeight - position.shift}px)` }}>
          {render(first, shown)}
        </div>
      </div>
    </div>
  );
}
