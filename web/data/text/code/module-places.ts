// Translates the places in a stack trace from linked code to the user's files.

/** The line that precedes each module in the output of link-modules.ts. */
const moduleHeader = /^(".*?"): \[\{.*\(require, exports, module\) => \{$/;

/** Linking keeps a module's lines, but not its columns. Code that was not linked keeps its places. */
export function withModulePlaces(stack: string, code: string): string {
  const lines = code.split('\n');
  return stack.replaceAll(/\bcode:(\d+):\d+/g, (place, line: string) => {
    const header = lines.slice(0, Number(line)).findLastIndex((each) => moduleHeader.test(each));
    if (header < 0) return place;
    return `${JSON.parse(moduleHeader.exec(lines[header]!)![1]!)}:${Number(line) - header - 1}`;
  });
}
