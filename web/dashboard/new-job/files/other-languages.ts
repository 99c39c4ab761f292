// Explains what to do with source code that no runtime takes.

const translate = 'Translate it to Python, TypeScript or JavaScript.';
const compile = 'Compile it for WASI, and drop the .wasm file here.';

const languages: readonly (readonly [extension: RegExp, what: string, remedy: string])[] = [
  [/\.(?:r|rmd)$/i, 'an R script', translate],
  [/\.jl$/i, 'a Julia script', translate],
  [/\.m$/i, 'a MATLAB script', translate],
  [/\.(?:sh|bash|bat|ps1)$/i, 'a shell script', translate],
  [/\.(?:rb|pl|php|lua|java|kt|scala|cs|sas|do)$/i, 'code in another language', translate],
  [/\.(?:c|cc|cpp|cxx)$/i, 'C or C++ source code', compile],
  [/\.rs$/i, 'Rust source code', compile],
  [/\.go$/i, 'Go source code', compile],
  [/\.(?:f|f77|f90|f95)$/i, 'Fortran source code', compile],
  [/\.exe$/i, 'a Windows program', 'Compile its source for WASI, and drop the .wasm file here.'],
];

/** Undefined unless the path names such code. */
export function otherLanguageError(path: string): string | undefined {
  const [, what, remedy] = languages.find(([extension]) => extension.test(path)) ?? [];
  return (
    what &&
    `${path} is ${what}, which donors cannot run. ${remedy} If your code only reads it, choose it under Shared files.`
  );
}
