/// <reference types="vite/client" />
// The text of the shims, which Lull's build embeds.
export const shimSource = (name: string): string =>
  import.meta.glob<string>('./shims/**/*.ts', { query: '?raw', import: 'default', eager: true })[
    `./shims/${name}`
  ]!;
