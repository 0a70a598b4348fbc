const vagueNames = /(?:^|\/)((?:utils?|helpers?|misc)\.(?:[^/]*\.)?(?:[cm]?[jt]s|[jt]sx|svelte|sh))$/;

/** A file is named after what it holds. */
export function checkFileNames({ tree }, report) {
  for (const file of tree.keys()) {
    const name = vagueNames.exec(file)?.[1];
    if (name !== undefined) report(file, 1, "vague-name", `${name}: a function lives beside the noun it serves`);
  }
}
