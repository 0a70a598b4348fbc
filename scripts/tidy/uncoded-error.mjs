const builtInError = /^(Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error$/;

/** Says what to change if this node of a syntax tree creates an error without a `code`. */
export function uncodedError(node, parent, isCaught) {
  if (builtInError.test(node.superClass?.name) && !node.body.body.some(isCode)) return "declare the field `code`";
  if (calls(node, "JSON", "parse") && !isCaught())
    return "catch its error, or use `parseJsonText`, whose error has a code";
  if (!builtInError.test(node.callee?.name) || parent.callee?.name === "withCode") return undefined;
  if (calls(parent, "Object", "assign") && parent.arguments.some((one) => one.properties?.some(isCode)))
    return undefined;
  return "use the package's error class, or `withCode`";
}

function isCode(property) {
  return property.key?.name === "code";
}

function calls({ callee }, object, method) {
  return callee?.object?.name === object && callee.property.name === method;
}
