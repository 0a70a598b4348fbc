import { pathToFileURL } from "node:url";
import { nameSources, readPlaces } from "./bundle-places.js";

// The first thing that bundled programs and threads load; the build puts it in front of them.
const directory = pathToFileURL(`${import.meta.dirname}/`).href;
nameSources(directory, (file) => readPlaces(directory, file));

// Node has getters for these two, which V8 calls at each use. Values it compiles into the code.
for (const name of ["Buffer", "performance"] as const) {
  Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true });
}
