import type { TableHTMLAttributes } from "preact";

/** A table that scrolls sideways on a narrow screen. */
export function WideTable(attributes: TableHTMLAttributes<HTMLTableElement>) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and the keyboard has to reach that
    <div class="wide-table" tabIndex={0}>
      <table {...attributes} />
    </div>
  );
}
