import type { ComponentChildren } from "preact";

/** The title of a screen, with its action buttons. */
export function ScreenHeader({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <header class="screen-head">
      <h1>{title}</h1>
      <div class="buttons">{children}</div>
    </header>
  );
}
