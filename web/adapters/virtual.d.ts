/** Provided by web/dev/build/engines-plugin.ts. */
declare module 'virtual:engines' {
  // oxlint-disable-next-line typescript/consistent-type-imports -- an ambient module cannot import a relative path
  export const engines: import('../data/http/engine-index.ts').EngineIndex;
}
