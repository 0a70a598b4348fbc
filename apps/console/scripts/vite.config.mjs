// Builds the console into dist/site, from where the daemon serves it. `pnpm --filter @quorate/console dev` serves the sources
// instead and hands everything else to a member: MEMBER names another one than http://127.0.0.1:2379.
import { fileURLToPath } from "node:url";
import { defineConfig } from "vite";

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const member = process.env.MEMBER ?? "http://127.0.0.1:2379";

export default defineConfig({
  root: here("../src"),
  base: "/console/",
  build: {
    outDir: here("../dist/site"),
    emptyOutDir: true,
    target: "es2023",
    // One file of each kind: what would be loaded later could not be, once the member that served the page is gone.
    rolldownOptions: { output: { codeSplitting: false } },
    modulePreload: false,
    // The page and the script share the icon. Whichever Vite reached first would decide whether it is inlined.
    assetsInlineLimit: 0,
    license: { fileName: "licenses.txt" },
  },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  server: { proxy: { "/v3": member, "/metrics": member, "/console/settings.json": member } },
});
