/** Stroked SVG paths on a 20 by 20 grid. */
const shapes = {
  cluster:
    "M10 2.8a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM4.5 12.7a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM15.5 12.7a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM9 6.6l-3.5 6.3M11 6.6l3.5 6.3M6.5 14.7h7",
  keys: "M3 5h5M3 10h3M8 10h9M3 15h3M8 15h9M10 5h7",
  watch: "M2 10h3l2.5-5 4.5 10 2.5-5H18",
  leases: "M10 6v4.2l2.8 1.8M10 3a7 7 0 1 0 0 14 7 7 0 0 0 0-14z",
  access:
    "M7 9a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM2 17c0-3 2-5 5-5s5 2 5 5M13 4.5a2.6 2.6 0 0 1 0 4.8M15 12.5c2 .6 3 2.3 3 4.5",
  storage: "M3 5h14v4H3zM3 11h14v4H3zM6 7h0M6 13h0",
  usage: "M3 3v14h14M6 13l3.5-5 3 3L17 5",
  requests: "M3 5h8M6 10h8M11 15h6",
  copy: "M7 7h9v10H7zM4 13V3h9",
  folder: "M7.5 5l5 5-5 5",
  sun: "M10 6.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7zM10 2v1.5M10 16.5V18M2 10h1.5M16.5 10H18M4.4 4.4l1 1M14.6 14.6l1 1M4.4 15.6l1-1M14.6 5.4l1-1",
  close: "M5 5l10 10M15 5L5 15",
  back: "M12 4l-6 6 6 6",
  plus: "M10 4v12M4 10h12",
  pause: "M7 5v10M13 5v10",
  play: "M7 5l8 5-8 5z",
  again: "M16 10a6 6 0 1 1-2-4.5M14.5 2.5v3.3h-3.3",
  more: "M5 10h0M10 10h0M15 10h0",
} as const;

export type IconName = keyof typeof shapes;

/** A decorative icon, hidden from screen readers. Without visible text, its parent must have an accessible name. */
export function Icon({ name, size = 20 }: { name: IconName; size?: number }) {
  return (
    <svg class="icon" viewBox="0 0 20 20" width={size} height={size} aria-hidden="true">
      <path d={shapes[name]} />
    </svg>
  );
}
