import { useEffect, useState } from "preact/hooks";
import { useApp } from "../app.js";
import { translate, formatDuration } from "../language/translate.js";

/** Shows a banner after a failover to another member, or while no member responds. */
export function ConnectionBanner() {
  const { connection } = useApp();
  // The state is "moved" after a failover, and "lost" while no member responds.
  const state = connection.state.value;
  const [, forceRender] = useState(0);
  useEffect(() => {
    if (state.kind !== "lost") return;
    const timer = setInterval(() => forceRender((one) => one + 1), 1000);
    return () => clearInterval(timer);
  }, [state.kind]);
  const close = (): void => {
    connection.state.value = { kind: "connected" };
  };
  return (
    <div role="alert">
      {state.kind === "moved" ? (
        <p class="banner">
          <span>
            {translate("{from} is not responding. The console switched to {to}.", {
              from: connection.nameOf(state.from),
              to: connection.nameOf(state.to),
            })}
          </span>
          <button type="button" class="link" onClick={close}>
            {translate("Close")}
          </button>
        </p>
      ) : undefined}
      {state.kind === "lost" ? (
        <p class="banner bad">
          {translate(
            "No member has responded for {time}. The data shown may be stale. Your edits are kept while the console retries.",
            {
              time: formatDuration((Date.now() - state.sinceMs) / 1000),
            },
          )}
        </p>
      ) : undefined}
    </div>
  );
}
