// Detects a module-level generator with a fixed seed. Each worker loads the module again, so items
// would share numbers. A closure's state cannot be observed, so this is a heuristic over the
// source, and only ever leads to a warning.

const generatorName =
  /rand|rng|seed|mulberry|xo(?:r|ro)?shi|alea|mersenne|twister|lcg|splitmix|sfc32|jsf32|pcg|chance/i;
/** `const rng = mulberry32(42)`, `faker.seed(SEED)`, and a bundler's `(0, lib.seedrandom)("x")`. */
const seededCall =
  /^(?:(?:export )?(?:const|let|var) )?(?:[\w$.]+ ?= ?)?(?:new |\(0, )?([\w$.]+)\)?\( ?(?:\d|['"`]|\w*seed)/i;
/** `let seed = 42`, the state of a hand-written generator. */
const seedVariable = /^(?:let|var) (\w*(?:seed|rng|rand)\w*|state) ?= ?\d/i;
/** `rng ??= mulberry32(42)`, or `if (!rng) rng = mulberry32(42)` on one or two lines. */
const onFirstUse =
  /(?:\w ?(?:\?\?|\|\|)=|\bif ?\(!?([\w$.]{1,60})(?: ?===? ?(?:undefined|null))?\)[\s{]{0,40}\1 ?=) ?(?:new )?([\w$.]+)\( ?(?:\d|['"`]|SEED)/g;

/** The first such line of `source`, if there is one. */
export function fixedSeedLine(source: string): string | undefined {
  // The New job form overwrites types with spaces.
  const code = source.replaceAll(/(?<=\S) {2,}/g, ' ');
  const lazy = [...code.matchAll(onFirstUse)].find(([, , called]) => generatorName.test(called!));
  if (lazy !== undefined) return lineAt(code, lazy.index + lazy[0].length);
  return code.split('\n').find((line) => {
    const start = line.slice(0, 200);
    if (generatorName.test(seededCall.exec(start)?.[1] ?? '')) return true;
    const variable = seedVariable.exec(start)?.[1];
    return (
      variable !== undefined &&
      new RegExp(`\\b${variable} ?(?:[+*^]=|=[^=;\\n][^;\\n]{0,80}\\b${variable}\\b)`).test(code)
    );
  });
}

const lineAt = (code: string, index: number): string =>
  code.slice(code.lastIndexOf('\n', index) + 1).split('\n', 1)[0]!;
