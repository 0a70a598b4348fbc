import { explain } from "./explain.js";

/** Shows an error message, or nothing if `error` is undefined. */
export function Problem({ error }: { error: unknown }) {
  if (error === undefined) return undefined;
  return (
    <p class="problem" role="alert">
      {explain(error)}
    </p>
  );
}
