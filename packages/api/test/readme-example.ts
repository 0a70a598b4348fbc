import { errorResponseOf } from "@quorate/api/gateway";
import { publicError } from "@quorate/state-machine";

// The gateway reports a gRPC status as etcd's gateway does.
const { status: code, message } = publicError({ code: "auth/permission-denied" });
const { status, body } = errorResponseOf({ code, message });
console.log(status, JSON.parse(body).message); // 403 etcdserver: permission denied
