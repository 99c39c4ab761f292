// Moves the long strings of a large bundle, usually WebAssembly in base64, to a shared file.
import { applyEdits, nodesOf, parse, replace, stringOf, type Edit } from './syntax.ts';

export const stringsPath = '.lull/strings.json';
const stringCharsMin = 16_384;

const loadStrings = `const lull$strings = JSON.parse(new TextDecoder().decode(await globalThis[Symbol.for('lull.readSharedFile')]('${stringsPath}')));`;

export function extractLongStrings(code: string): { code: string; file?: File } {
  const strings: string[] = [];
  const edits: Edit[] = [];
  for (const [node, parent] of nodesOf(parse(code))) {
    const text = stringOf(node) ?? '';
    const isValue =
      parent.type !== 'TaggedTemplateExpression' && !('key' in parent && parent.key === node);
    if (text.length < stringCharsMin || !isValue) continue;
    edits.push(replace(node, ` lull$strings[${strings.push(text) - 1}]`));
  }
  if (strings.length === 0) return { code };
  const file = new File([JSON.stringify(strings)], 'strings.json', { lastModified: 0 });
  return { code: loadStrings + applyEdits(code, edits), file };
}
