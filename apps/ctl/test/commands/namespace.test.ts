import { encode } from "cborg";
import { describe, expect, it } from "vitest";
import { NamespaceKeys } from "../../src/commands/history/namespace/namespace-keys.js";
import { readObjectFacts } from "../../src/commands/history/namespace/object-facts.js";
import { type OrderedObject, stagesOf } from "../../src/commands/history/namespace/restore-order.js";

const inside = [
  "namespaces/shop",
  "pods/shop/web",
  "pods/shop/shop",
  "roles/shop/system:a.b",
  "services/specs/shop/web",
  "services/endpoints/shop/web",
  "example.com/boats/shop/one",
  "example.com/events/shop/one",
  "example.com/namespaces/shop/one",
];
const outside = [
  ...["namespaces/sho", "namespaces/shop-2", "namespaces/shop2", "minions/shop", "events/shop/web.1", "health"],
  ...["pods/other/shop", "pods/shop-2/web", "pods/shop2/web", "pods/sho/web", "pods/zoo/web", "pods/shop"],
  ...["services/specs/other/shop", "services/shop/web", "example.com/shop", "example.com/shop/one"],
  ...["example.com/boats/shop", "example.com/shop/other/one", "example.com/boats/shop-2/one", "nested/pods/shop/web"],
  "pods/shop/nested/web",
];

describe.each([
  ["/registry", "/registry/"],
  ["shop//k8s.io/", "/shop/k8s.io/"],
  ["/", "/"],
])("the keys of a namespace with --etcd-prefix=%s", (given, root) => {
  const keys = new NamespaceKeys("shop", Buffer.from(given));
  const all = [...inside, ...outside].map((key) => root + key).concat("/registry-2/pods/shop/web");
  const expected = inside.map((key) => root + key);

  it("are its objects and the Namespace", () => expect(all.filter((key) => keys.includes(key))).toEqual(expected));

  it("are never passed over by a scan, which always advances", () => {
    for (const key of all) {
      const next = keys.next(key);
      expect(next > key).toBe(true);
      expect(expected.filter((one) => one > key && one < next)).toEqual([]);
    }
    expect(keys.next(`${root}pods/other/shop`)).toBe(`${root}pods/shop/`);
  });
});

describe("the order of a restore", () => {
  const plain = (name: string, ...owners: string[]): OrderedObject => ({
    resource: "example.com/boats",
    name,
    createRevision: 9n,
    facts: {
      uid: `uid of ${name}`,
      owners: owners.map((owner) => ({ kind: "Deployment", name: owner, uid: `uid of ${owner}` })),
      isTerminating: false,
      allocations: [],
    },
  });
  const encrypted = (resource: string, name: string, createRevision: bigint): OrderedObject => ({
    resource,
    name,
    createRevision,
    facts: undefined,
  });
  const order = (...objects: OrderedObject[]) =>
    stagesOf(objects).map((stage) => stage.map(({ object }) => object.name).join());

  it("has each object after all of its owners", () => {
    expect(order(plain("a", "b", "c"), plain("b", "c"), plain("c", "absent"), plain("d"))).toEqual(["c,d", "b", "a"]);
  });

  it("keeps objects that own each other", () => {
    expect(order(plain("a", "b"), plain("b", "a"), plain("c", "c")).join().split(",").sort()).toEqual(["a", "b", "c"]);
  });

  it("finds an encrypted owner by its name, and has encrypted objects after their possible owners", () => {
    const secrets = [encrypted("secrets", "key", 4n), encrypted("secrets", "pin", 3n)];
    const objects = [...secrets, plain("a", "b"), plain("b", "web"), plain("c"), encrypted("deployments", "web", 2n)];
    expect(order(...objects)).toEqual(["c", "web", "b", "a", "pin,key"]);
  });
});

it("reads the owners of an object in CBOR, whose text is in byte strings", async () => {
  const map = (fields: Record<string, unknown>) =>
    new Map(Object.entries(fields).map(([k, v]) => [Buffer.from(k), typeof v === "string" ? Buffer.from(v) : v]));
  const owner = { kind: "Boat", name: "ship", uid: "2" };
  const metadata = map({ uid: "1", deletionTimestamp: "2027-01-05T10:00:00Z", ownerReferences: [map(owner)] });
  const value = Buffer.concat([Buffer.from("d9d9f7", "hex"), encode(map({ metadata }))]);
  expect(await readObjectFacts(value)).toEqual({ uid: "1", owners: [owner], isTerminating: true, allocations: [] });
});
