/**
 * Returns a function's text as an expression. Method shorthand, `name(...) {}`, is not one, so it
 * is wrapped in an object literal.
 */
export function expressionOfText(text: string): string {
  const method = /^(?:async\s+)?\*?\s*(?!function\b|class\b|async\b)([\w$]+)\s*\(/.exec(text);
  return method === null ? `(${text})` : `({ ${text} })[${JSON.stringify(method[1])}]`;
}

/** Whether this is the text of a bound or built-in function, which has no source. */
export const isNative = (text: string): boolean => /\{\s*\[native code\]\s*\}\s*$/.test(text);
