/** worker/engines-plugin.ts */
declare module 'virtual:engines' {
  /** Paths of the site's engines, by runtime. 'built-in': the page of the sandbox has it. */
  export const engines: Readonly<
    Partial<Record<string, 'built-in' | { readonly script: string; readonly assets: Readonly<Record<string, string>> }>>
  >;
}
