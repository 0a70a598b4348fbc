import { errorResponseOf } from "@quorate/api/gateway";
import { publicError } from "@quorate/state-machine";

// The gateway reports a gRPC status as etcd's gateway does.
const { status, body } = errorResponseOf(publicError({ code: "auth/permission-denied" }));
console.log(status, JSON.parse(body).message); // 403 etcdserver: permission denied
