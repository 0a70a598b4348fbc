// Checks the packed packages; ../packs/checks/main.ts describes the arguments.
import "../packs/checks/main.ts";
