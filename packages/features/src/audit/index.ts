export { AuditLog } from "./audit-log.js";
export { type AuditEvent, CallAuditor } from "./call-auditor.js";
export { AuditFilter, auditSettings } from "./filter.js";
export { LineQueue } from "./line-queue.js";
