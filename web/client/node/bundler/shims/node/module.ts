// `node:module`. Calls of `require` with a constant name are bundled instead (source-edits.ts).
export default {
  createRequire: () => (name: string) => {
    throw new Error(`Jobs cannot require "${name}" at run time. Import it instead.`);
  },
};
