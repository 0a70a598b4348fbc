/**
 * When the focused element is removed, disabled or hidden, browsers drop the focus to the body, and a keyboard user has to start
 * over. This moves it to the nearest region around that element instead: a dialog, or an element with a `tabindex`.
 */
export function keepFocusIn(root: HTMLElement): void {
  // The element that last had the focus, followed by its ancestors at that time.
  let path: readonly HTMLElement[] = [];
  root.addEventListener("focusin", (event) => {
    path = event.composedPath().filter((target) => target instanceof HTMLElement);
  });
  const restore = (): void => {
    const [last, ...ancestors] = path;
    if (last === undefined || isUsable(last)) return;
    if (document.activeElement !== last && document.activeElement !== document.body) return;
    const regions = [...ancestors, ...root.querySelectorAll<HTMLElement>("main")];
    regions.find((one) => one.matches("dialog, [tabindex]") && isUsable(one))?.focus({ preventScroll: true });
  };
  new MutationObserver(restore).observe(root, { subtree: true, childList: true, attributeFilter: ["disabled"] });
}

function isUsable(element: HTMLElement): boolean {
  return element.checkVisibility({ visibilityProperty: true }) && !element.matches(":disabled");
}
