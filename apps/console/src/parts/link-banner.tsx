import { useEffect, useState } from "preact/hooks";
import { useApp } from "../app.js";
import { say, sayDuration } from "../language/say.js";

/** Shows a banner after a failover to another member, or while no member responds. */
export function LinkBanner() {
  const { connection } = useApp();
  const link = connection.link.value;
  const [, setTurn] = useState(0);
  useEffect(() => {
    if (link.kind !== "lost") return;
    const timer = setInterval(() => setTurn((one) => one + 1), 1000);
    return () => clearInterval(timer);
  }, [link.kind]);
  const close = (): void => {
    connection.link.value = { kind: "connected" };
  };
  return (
    <div role="alert">
      {link.kind === "moved" ? (
        <p class="banner">
          <span>
            {say("{from} is not responding. The console switched to {to}.", {
              from: connection.nameOf(link.from),
              to: connection.nameOf(link.to),
            })}
          </span>
          <button type="button" class="link" onClick={close}>
            {say("Close")}
          </button>
        </p>
      ) : undefined}
      {link.kind === "lost" ? (
        <p class="banner bad">
          {say(
            "No member has responded for {time}. The data shown may be stale. Your edits are kept while the console retries.",
            {
              time: sayDuration((Date.now() - link.sinceMs) / 1000),
            },
          )}
        </p>
      ) : undefined}
    </div>
  );
}
