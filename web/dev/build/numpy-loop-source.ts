// Generates AssemblyScript for the loops of numpy-loop-table.ts. A loop computes whole blocks of
// contiguous or repeated operands with vectors, and all other elements one by one, in one lane.
import { loops, type Loop } from './numpy-loop-table.ts';

interface ElementType {
  readonly lane: string;
  readonly bytes: number;
}

/** NumPy's types by their codes. A complex number fills a vector. */
const elementTypes: Readonly<Record<string, ElementType>> = {
  '?': { lane: 'u8', bytes: 1 },
  B: { lane: 'u8', bytes: 1 },
  i: { lane: 'i32', bytes: 4 },
  l: { lane: 'i32', bytes: 4 },
  q: { lane: 'i64', bytes: 8 },
  f: { lane: 'f32', bytes: 4 },
  d: { lane: 'f64', bytes: 8 },
  D: { lane: 'f64', bytes: 16 },
};

const imports = `
import { noteOverflow } from './integer-loops';
import * as lanes from './lanes';
import { word } from './memory';
import { firstBlock } from './operands';
import * as reductions from './reductions';`;

/** `replaced` lists each ufunc and its types with the exported function that replaces its loop. */
export function generateLoops(): { source: string; replaced: string[][] } {
  const functions = new Map<string, string>();
  const replaced: string[][] = [];
  for (const loop of loops)
    for (const code of loop.codes.split('')) {
      const types = loop.types.replaceAll('T', code);
      const text = functionOf(loop, types);
      const name = functions.get(text) ?? `loop${functions.size}`;
      functions.set(text, name);
      for (const ufunc of loop.ufuncs.split(' ')) replaced.push([ufunc, types, name]);
    }
  const exported = [...functions].map(([text, name]) => `export function ${name}${text}`);
  return { source: [imports, ...exported].join('\n'), replaced };
}

/** NumPy's `PyUFuncGenericFunction`, whose data is NumPy's loop, or its `PyArrayMethod_StridedLoop`. */
function functionOf(loop: Loop, types: string): string {
  const [from, to] = [elementTypes[types[0]!]!, elementTypes[types.at(-1)!]!];
  const inputs = ['a', 'b'].slice(0, types.indexOf('-'));
  const operands = [...inputs, 'out'];
  const isCast = loop.ufuncs === 'cast';
  const givesMasks = loop.types.endsWith('?');
  /** Whether `x` and `y` are the real and imaginary parts of complex numbers. */
  const splitsParts = from.bytes === 16 && to.bytes === 8;
  const lanes = splitsParts ? 2 : 16 / Math.max(from.bytes, to.bytes);
  const block = givesMasks ? 16 : 4 * lanes;
  const each = (names: string[], code: (name: string, index: number) => string, glue = '\n') =>
    names.map(code).join(glue);
  const typed = (code: string) => code.replaceAll('<T>', `<${from.lane}>`);
  const compute = (x: string, y: string) =>
    `x = ${x}; ${inputs.length === 2 || splitsParts ? `y = ${y};` : ''}
    result = ${inlined(typed(loop.result))};
    ${loop.wrapped ? `wrapped = v128.or(wrapped, ${inlined(loop.wrapped)});` : ''}`;

  const vectors = Array.from({ length: block / lanes }, (_, index) => {
    const at = index * lanes * from.bytes;
    const [x, y] = splitsParts
      ? [0, 1].map(
          (part) =>
            `i64x2.shuffle(${load('aAt', 16, at)}, ${load('aAt', 16, at + 16)}, ${part}, ${part + 2})`,
        )
      : ['aAt', 'bAt'].map((name) => load(name, lanes * from.bytes, at));
    const keep = givesMasks
      ? `const mask${index} = result`
      : `v128.store(out, result, ${16 * index})`;
    return `${compute(x!, y!)} ${keep};`;
  });
  if (givesMasks)
    vectors.push(
      `v128.store(out, i8x16.abs(${narrowed(vectors.map((_, index) => `mask${index}`))}));`,
    );
  const single = splitsParts
    ? compute(load('a', 8), load('a', 8, 8))
    : compute(load('a', from.bytes), load('b', from.bytes));
  const callFormer = 'call_indirect<void>(data as u32, args, sizes, steps, 0 as usize);';
  const noteOverflow = loop.wrapped ? 'if (i32x4.bitmask(wrapped) !== 0) noteOverflow();' : '';
  const reduction = loop.reduction
    ? `if (!reductions.${typed(loop.reduction)}(out, b, bStep, left)) ${callFormer}`
    : `result = ${load('a', from.bytes)};
    for (; left > 0; left--, b += bStep) { ${compute('result', load('b', from.bytes))} }
    ${storeOne(to, false)};
    ${noteOverflow}`;

  return `(${isCast ? 'context: usize, ' : ''}args: usize, sizes: usize, steps: usize, data: usize): ${isCast ? 'i32' : 'void'} {
  ${each(operands, (name, index) => `let ${name} = word(args, ${index}); const ${name}Step = word(steps, ${index});`)}
  let left = word(sizes, 0);
  let x: v128, y: v128, result: v128, wrapped = i32x4.splat(0);
  ${loop.types === 'TT->T' ? `if (a === out && (aStep | outStep) === 0) { ${reduction} return; }` : ''}
  if (left >= ${block} && outStep === ${to.bytes}) {
    ${each(inputs, (name, index) => `let ${name}At = firstBlock(${index}, ${name}, ${name}Step, ${from.bytes}, out, ${to.bytes}, left);`)}
    if (${each(inputs, (name) => `${name}At !== 0`, ' && ')}) {
      const count = left & -${block};
      const end = out + count * ${to.bytes};
      do {
        ${vectors.join('\n')}
        ${each(inputs, (name) => `${name}At += ${block} * ${name}Step;`)}
        out += ${block * to.bytes};
      } while (out !== end);
      ${each(inputs, (name) => `${name} += count * ${name}Step;`)}
      left -= count;
    }
  }
  ${loop.wrapped ? `if (left === word(sizes, 0)) { ${callFormer} return; }` : ''}
  if (left > 0) do {
    ${single}
    ${storeOne(to, givesMasks)};
    ${each(operands, (name) => `${name} += ${name}Step;`)}
  } while (--left > 0);
  ${noteOverflow}
  ${isCast ? 'return 0;' : ''}
}`;
}

/** Qualifies the functions of lanes.ts, and inlines the outermost. */
function inlined(code: string): string {
  const qualified = code.replaceAll(/(?<![.\w])\w+(<\w+>)?\(/g, 'lanes.$&');
  return qualified.startsWith('lanes.') ? `inline.always(${qualified})` : qualified;
}

/** Fewer bytes than a vector has are repeated, so that no lane holds a stray value. */
const load = (address: string, bytes: number, offset = 0) =>
  `v128.${bytes === 16 ? 'load' : `load${8 * bytes}_splat`}(${address}, ${offset})`;

function storeOne({ bytes }: ElementType, isMask: boolean): string {
  if (isMask) return 'store<u8>(out, i32x4.extract_lane(result, 0) & 1)';
  return bytes === 16 ? 'v128.store(out, result)' : `v128.store${8 * bytes}_lane(out, result, 0)`;
}

/** Packs vectors of masks into one vector of bytes. Every step halves the width of the lanes. */
function narrowed(masks: readonly string[]): string {
  if (masks.length === 1) return masks[0]!;
  const halves = [masks.slice(0, masks.length / 2), masks.slice(masks.length / 2)];
  return `i8x16.narrow_i16x8_s(${halves.map(narrowed).join()})`;
}
