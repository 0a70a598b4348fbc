/** The version of Quorate. `npm run release` copies it here from the root `package.json`. */
export const productVersion: string = "0.8.0";
