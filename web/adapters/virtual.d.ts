/** Provided by web/dev/build/engines-plugin.ts. */
declare module 'virtual:engines' {
  /** Paths of the site's engines, by runtime. 'built-in': included in the sandbox page. */
  export const engines: Readonly<
    Partial<
      Record<
        string,
        'built-in' | { readonly script: string; readonly assets: Readonly<Record<string, string>> }
      >
    >
  >;
}
