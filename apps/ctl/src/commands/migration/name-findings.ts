import { rpcs } from "@quorate/client";
import { errorText } from "../../connection/go-error.js";
import type { Finding } from "./finding.js";
import { orFailure, type ClusterSurvey } from "./survey.js";

/** Reports users and roles whose names are not UTF-8. etcd before 3.7 accepts them, but Quorate's API does not. */
export async function nameFindings({ session, reached, timeoutMs }: ClusterSurvey): Promise<Finding[]> {
  const endpoint = reached.find(({ runs, member }) => runs === "etcd" && !member.isLearner)?.endpoint;
  if (endpoint === undefined) return [];
  const lists = [
    ["user", await orFailure(session.client.call(rpcs.userList, {}, { endpoint, timeoutMs }))],
    ["role", await orFailure(session.client.call(rpcs.roleList, {}, { endpoint, timeoutMs }))],
  ] as const;
  return lists.flatMap(([kind, list]): Finding[] => {
    if (!(list instanceof Error)) return [];
    const check = "authentication";
    if (!isAboutEncoding(list)) {
      return [{ check, result: "warning", message: `The ${kind} names cannot be checked (${errorText(list)}).` }];
    }
    const message = `A ${kind} has a name that is not UTF-8, which Quorate's API refuses. Replace that ${kind} first.`;
    return [{ check, result: "unsafe", message }];
  });
}

/** Either this client cannot decode the list, or etcd 3.7 cannot encode it. */
function isAboutEncoding(error: unknown): boolean {
  return error instanceof Error && (error.message.includes("UTF-8") || isAboutEncoding(error.cause));
}
