/** The pages of docs/ whose commands main.ts runs. */
export const guides = [
  ...["deploy", "security", "monitoring", "backup", "undo", "upgrade", "membership", "recovery", "troubleshooting"],
  ...["tutorial", "migration", "two-machines", "kubernetes-events", "tracing", "libraries", "embedding"],
];
