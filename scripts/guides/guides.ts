/** The pages of docs/ whose commands main.ts runs. */
export const guides = [
  ...["tutorial", "membership", "recovery", "migration", "backup", "undo", "upgrade", "deploy", "two-machines"],
  ...["security", "maintenance", "monitoring", "tracing", "troubleshooting", "libraries", "embedding"],
  "kubernetes-events",
];
