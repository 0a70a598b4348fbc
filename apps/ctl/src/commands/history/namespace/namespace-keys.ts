// Tells from a key alone whether it belongs to a Kubernetes namespace, so that encrypted and deleted objects count too.
// The API server stores an object at PREFIX/RESOURCE/NAMESPACE/NAME, or at PREFIX/RESOURCE/NAME if it is cluster-scoped.
import { posix } from "node:path";
import { badArguments } from "../../message-forms.js";

/**
 * A resource has two parts if it begins with an API group, which always contains a dot, and in `services/specs` and
 * `services/endpoints`.
 */
const resourcePattern = /^(?:(?:services|[^/.]*\.[^/]*)\/[^/]+|(?!services\/)[^/.]+)(?=\/)/;
const dnsLabel = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/;

/** The keys of one namespace. Each key is a string with its bytes as Latin-1. */
export class NamespaceKeys {
  readonly name: string;
  /** What all keys of the API server begin with, such as "/registry/". */
  readonly root: string;
  /** The key of the Namespace itself. */
  readonly ownKey: string;

  /** @throws CommandFailure, exit code 128, if no namespace can have that name. */
  constructor(name: string, etcdPrefix: Uint8Array) {
    if (!dnsLabel.test(name)) {
      throw badArguments(`bad --namespace ${JSON.stringify(name)}, expecting lower-case letters, digits and "-"`);
    }
    this.name = name;
    // The API server cleans its prefix in the same way.
    this.root = posix.join("/", Buffer.from(etcdPrefix).toString("latin1"), "/");
    this.ownKey = `${this.root}namespaces/${name}`;
  }

  /** Such as "pods", "services/specs" or "example.com/widgets". */
  resourceOf(key: string): string | undefined {
    return key.startsWith(this.root) ? resourcePattern.exec(key.slice(this.root.length))?.[0] : undefined;
  }

  includes(key: string): boolean {
    const resource = this.resourceOf(key);
    if (resource === undefined || resource === "events") return false;
    if (resource === "namespaces") return key === this.ownKey;
    const [namespace, ...name] = key.slice(this.root.length + resource.length + 1).split("/");
    return namespace === this.name && name.length === 1;
  }

  /** Where a scan in key order continues after `key`. It passes over the objects of other namespaces. */
  next(key: string): string {
    const resource = this.resourceOf(key);
    if (resource === undefined) return `${key}\0`;
    const start = resource === "namespaces" ? this.ownKey : `${this.root}${resource}/${this.name}/`;
    // "0" is the character after "/".
    if (resource === "events" || (key > start && !key.startsWith(start))) return `${this.root}${resource}0`;
    return key < start ? start : `${key}\0`;
  }
}
