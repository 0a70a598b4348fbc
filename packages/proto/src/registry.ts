import type { EnumDescriptor, MessageDescriptor, ServiceDescriptor } from "./descriptor.js";
import { codecList, enumList, messageList, serviceList } from "./gen/descriptors.js";
import type { MessageCodec } from "./message-codec.js";
import { NamedList } from "./named-list.js";

/** Every message, by full name. */
export const messages: ReadonlyMap<string, MessageDescriptor> = new NamedList(messageList);
/** Every enum, by full name ("etcdserverpb.RangeRequest.SortOrder"). */
export const enums: ReadonlyMap<string, EnumDescriptor> = new NamedList(enumList);
/** Every service, by full name. */
export const services: ReadonlyMap<string, ServiceDescriptor> = new NamedList(serviceList);

const codecs: ReadonlyMap<string, MessageCodec<unknown>> = new NamedList(codecList);

/**
 * Finds the codec of a message by its full name, such as a `MethodDescriptor` states.
 * @throws RangeError when there is no such message: the name comes from our own tables, so this is a mistake in the program.
 */
export function codecOf(fullName: string): MessageCodec<unknown> {
  const codec = codecs.get(fullName);
  if (codec === undefined)
    throw Object.assign(new RangeError(`no message is called ${fullName}`), { code: "argument/out-of-range" });
  return codec;
}
