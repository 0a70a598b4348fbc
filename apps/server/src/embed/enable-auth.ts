import { withCode } from "@quorate/common/internal";
import {
  AuthRoleAddRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGrantRoleRequest,
} from "@quorate/proto";
import { Code, GrpcServices, type LocalCallerPorts, LocalCaller, Metadata, type Status } from "@quorate/transport";
import type { Member } from "../member/member.js";

/** An election during the start can lose a request. */
const attemptsMax = 3;

const localPeer = { remoteAddress: "", remotePort: 0, isTls: false, commonName: undefined };

/**
 * Creates the user `root` and enables authentication, unless it is enabled. All members of a new
 * cluster do this at the same time: the first to finish makes the requests of the others fail.
 */
export async function enableAuth(member: Member, password: string, ports: LocalCallerPorts): Promise<void> {
  const services = new GrpcServices();
  member.register(services);
  const caller = new LocalCaller({ services, maxReceiveBytes: Number.POSITIVE_INFINITY }, ports);
  const callAuth = (method: string, request: Uint8Array): Promise<Status> =>
    new Promise((end) => {
      const call = { metadata: new Metadata(), peer: localPeer, timeoutMs: undefined };
      caller.call(`/etcdserverpb.Auth/${method}`, call, { message: () => true, end }).request(request);
    });
  const attempt = async (): Promise<Status> => {
    const root = { name: "root", password };
    let status = await callAuth("UserAdd", AuthUserAddRequest.encode(root));
    if (status.code !== Code.OK)
      status = await callAuth("UserChangePassword", AuthUserChangePasswordRequest.encode(root));
    if (status.code !== Code.OK) return status;
    // The next two calls fail harmlessly if already done. After any other failure, AuthEnable fails and reports it.
    await callAuth("RoleAdd", AuthRoleAddRequest.encode({ name: "root" }));
    await callAuth("UserGrantRole", AuthUserGrantRoleRequest.encode({ user: "root", role: "root" }));
    return callAuth("AuthEnable", new Uint8Array());
  };
  let last: Status | undefined;
  for (let count = 0; !member.state.auth.isEnabled; count++) {
    if (count === attemptsMax)
      throw withCode("member/start-failed", new Error(`cannot enable authentication: ${last?.message}`));
    last = await attempt();
  }
}
