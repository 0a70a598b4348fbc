/** The pages of docs/ whose commands main.ts runs. */
export const guides = [
  ...["deploy", "security", "monitoring", "backup", "undo", "upgrade", "membership", "recovery", "troubleshooting"],
  ...["tutorial", "migration", "two-machines", "sharing", "kubernetes-events", "tracing", "libraries", "embedding"],
];
