// Lists the variables in the scopes around a function, which only a debugger can see. The session
// is in-process: it opens no port, and replies synchronously.
import type { Runtime } from 'node:inspector';

const slot = 'lull.inspectedFunction';

/** Skips the global scope, which is last, and aliases such as `import { URL } from 'node:url'`. */
const listNames = `function () {
  return Array.from(this).slice(0, -1).flatMap(({ object }) =>
    Object.keys(object).filter((name) => object[name] !== globalThis[name]));
}`;

/** Empty if this runtime has no inspector, or does not permit it. */
export function outerNamesOf(fn: object): readonly string[] {
  Reflect.set(globalThis, Symbol.for(slot), fn);
  try {
    return inspectSlot();
  } catch {
    return [];
  } finally {
    Reflect.deleteProperty(globalThis, Symbol.for(slot));
  }
}

function inspectSlot(): readonly string[] {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  const post = (method: string, params: object): unknown => {
    let reply: unknown;
    session.post(`Runtime.${method}`, params, (_, result) => (reply = result));
    return reply;
  };
  session.connect();
  try {
    const fn = post('evaluate', {
      expression: `globalThis[Symbol.for('${slot}')]`,
    }) as Runtime.EvaluateReturnType;
    const { internalProperties } = post('getProperties', {
      objectId: fn.result.objectId,
      ownProperties: true,
    }) as Runtime.GetPropertiesReturnType;
    const names = post('callFunctionOn', {
      objectId: internalProperties?.find(({ name }) => name === '[[Scopes]]')?.value?.objectId,
      functionDeclaration: listNames,
      returnByValue: true,
    }) as Runtime.CallFunctionOnReturnType;
    return names.exceptionDetails === undefined ? (names.result.value as string[]) : [];
  } finally {
    session.disconnect();
  }
}
