// Looks for cycles without a poll. It uses Binaryen's decoder, which shares no mistake with ours.
import binaryen from 'binaryen';
import { pollModule } from '../add-polls.ts';

const escaped = (name: string) => `\\$${name.replaceAll('$', '\\$')}`;

/** The functions that have a loop that does not begin with a poll, or that call but never poll. */
export function unpolledCycles(bytes: Uint8Array): string[] {
  const module = binaryen.readBinary(bytes);
  const functions = Array.from({ length: module.getNumFunctions() }, (_, at) =>
    binaryen.getFunctionInfo(module.getFunctionByIndex(at)),
  );
  const refill = escaped(functions.find((one) => one.module === pollModule)?.name ?? 'none');
  const poll = String.raw`if i32\.lt_s global\.get (\S+) i32\.const 0 then global\.set \1 call ${refill} global\.set \1 i32\.sub global\.get \1 i32\.const [1-9]\d*`;
  const leaf = String.raw`local\.set (\S+) i32\.const [1-9]\d* loop (?:\$\S+ )?br_if \S+ i32\.eqz local\.tee \2 i32\.sub local\.get \2 i32\.const 1 `;
  const polledLoop = new RegExp(
    String.raw`\bloop (?:\$\S+ )?(?:(?:type|result)(?: [\w$]+)+? )*${poll} (?:${leaf})?`,
    'g',
  );
  const textOf = (name: string) => {
    const { body } = binaryen.getFunctionInfo(module.getFunction(name));
    return `${binaryen.emitText(body).replaceAll(/(?:;;.*|[\s()])+/g, ' ')} `;
  };
  const hasReachableCall = (name: string) => {
    module.runPassesOnFunction(name, ['dce']);
    return /\b(?:return_)?call(?:_indirect|_ref)? /.test(textOf(name));
  };
  const unpolled = functions.filter(({ name, body }) => {
    if (body === 0) return false;
    const text = textOf(name);
    if (/\bloop /.test(text.replaceAll(polledLoop, ''))) return true;
    return text.includes('call') && !new RegExp(poll).test(text) && hasReachableCall(name);
  });
  module.dispose();
  return unpolled.map(({ name }) => name);
}
