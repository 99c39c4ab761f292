declare module 'virtual:lull-terminal' {
  /** web/python/lull_terminal as one file. */
  export const source: string;
}
