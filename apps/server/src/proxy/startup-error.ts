/** A proxy or gateway cannot start. The message is all that the user sees. */
export class StartupError extends Error {
  override readonly name = "CannotStart";
}

/** Runs several readers of settings, and reports all their errors together. @throws StartupError */
export function readAll<Values extends readonly unknown[]>(
  ...reads: { readonly [At in keyof Values]: () => Values[At] }
): Values {
  const problems: string[] = [];
  const values = reads.map((read) => {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof StartupError)) throw error;
      problems.push(error.message);
      return undefined;
    }
  });
  if (problems.length > 0) throw new StartupError(problems.join("; "));
  return values as unknown as Values;
}

/** Runs `read`, and converts any error into a `StartupError`, which is shown to the user. */
export function orStartupError<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new StartupError(error.message, { cause: error });
  }
}
