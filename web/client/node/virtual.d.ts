declare module 'virtual:bridge-script' {
  /** chromium/bridge-page.ts as one module. */
  export const bridgeScript: string;
}

declare module 'comlink/dist/esm/node-adapter.mjs' {
  export { default } from 'comlink/dist/esm/node-adapter';
}
