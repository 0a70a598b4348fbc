import { errorMessage } from "./error-message.js";

/** Shows an error message, or nothing if `error` is undefined. */
export function ErrorAlert({ error }: { error: unknown }) {
  if (error === undefined) return undefined;
  return (
    <p class="problem" role="alert">
      {errorMessage(error)}
    </p>
  );
}
